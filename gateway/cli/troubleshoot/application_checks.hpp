// The last hop, from a sidecar to its application. It can be tried only on the sidecar's host.
#pragma once

#include <string>

#include "gateway/cli/troubleshoot/diagnosis.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::gateway::cli {

bool is_address_of_this_host(const std::string& host);

// Connects to the application of a sidecar on this host, and sends nothing.
void check_application(const messages::ServiceProxy& proxy, diagnosis& to);
// The same if this sidecar runs on this host; else it notes that it was not checked.
void check_own_application(const messages::ProxyConfig& config, diagnosis& to);

}  // namespace troupe::gateway::cli
