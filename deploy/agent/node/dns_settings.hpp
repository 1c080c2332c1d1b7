// The DNS settings of a configuration, for the DNS listeners and for DNS over gRPC.
#pragma once

#include "deploy/agent/config/agent_config.hpp"
#include "gateway/dns/settings.hpp"

namespace troupe::agent {

messages::result<gateway::dns::dns_settings> dns_settings_of(const agent_config& config);

}  // namespace troupe::agent
