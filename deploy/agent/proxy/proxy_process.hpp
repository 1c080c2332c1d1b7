// A standalone proxy. This thread runs the data plane; a second one long-polls the agent; a third
// sends audit reports and keeps the registration.
#pragma once

#include "deploy/agent/proxy/proxy_flags.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/attention.hpp"

namespace troupe::agent {

// Until a signal has come and the connections are drained. Fails if the agent refuses the first
// configuration.
messages::result<void> run_proxy_process(const proxy_plan& plan,
                                         const gateway::cli::api_client& client,
                                         const gateway::cli::caught_signals& signals);

}  // namespace troupe::agent
