// Long-polls the agent for a proxy's configuration.
#pragma once

#include <functional>
#include <string>

#include "actors/telemetry/log.hpp"
#include "deploy/agent/proxy/agent_requests.hpp"
#include "deploy/agent/proxy/proxy_flags.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::agent {

// Called on the watch's thread.
struct config_events {
  std::function<void(actors::log_level, const std::string&)> log;
  std::function<void(messages::ProxyConfig)> on_config;
  std::function<bool(messages::ProxyConfig)> on_patch;  // false: it does not fit
  std::function<void(std::chrono::nanoseconds age)>
      on_outage;                                       // the last configuration still holds
  std::function<void(const std::string&)> on_refusal;  // it no longer does
  std::function<void(const std::string&)> on_failure;  // before the first one; the watch ends
  // Before the first request, and after the agent has lost the registration.
  std::function<messages::result<void>()> register_gateway;
};

// Until the requests are stopped.
void watch_proxy_config(agent_requests& agent, proxy_subject subject, const config_events& events);

}  // namespace troupe::agent
