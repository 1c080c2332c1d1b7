// The peerings that a proxy's intentions and upstreams name.
#pragma once

#include <string>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/troubleshoot/diagnosis.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::gateway::cli {

// That the peers in the intentions to the proxy's services exist, and can call them.
void check_intention_peers(const api_client& client, const messages::ProxyConfig& config,
                           diagnosis& to);

// That the imports from this peer are current.
void check_peering_state(const api_client& client, const std::string& peer, diagnosis& to);

// Reports why an imported target has no endpoints. False if its problem is not one of peering.
bool explain_missing_import(const api_client& client, const messages::ProxyTarget& target,
                            diagnosis& to);

}  // namespace troupe::gateway::cli
