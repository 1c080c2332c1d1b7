// The checks that need only the agent, for Envoy and the built-in proxy alike.
// Inside an agent they open no connections: an API caller must not make it dial an address.
#pragma once

#include <string>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/troubleshoot/diagnosis.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::gateway::cli {

// Without its private keys. Fails with errc::forbidden if the token may not read it.
messages::result<messages::ProxyConfig> read_proxy_config(const api_client& client,
                                                          const std::string& proxy_id);

// The same for a sidecar on another node, computed from its record in the catalog.
messages::result<messages::ProxyConfig> compute_proxy_config(const api_client& client,
                                                             const std::string& node,
                                                             const std::string& proxy_id);

// That it runs and is up to date, its certificate, and its settings.
void check_proxy(const api_client& client, const messages::ProxyConfig& config, diagnosis& to);

// The intentions, health and sidecars of the upstreams with this name; of all, if it is empty.
void check_upstreams(const api_client& client, const messages::ProxyConfig& config,
                     const std::string& name, diagnosis& to);

std::string list_upstreams(const messages::ProxyConfig& config);

}  // namespace troupe::gateway::cli
