// A standalone proxy's requests to its agent. They block, so the data plane's thread makes none.
#pragma once

#include <chrono>
#include <string>

#include "actors/runtime/bell.hpp"
#include "gateway/cli/api_client.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/mesh/intention_commands.pb.h"

namespace troupe::agent {

// For one thread.
class agent_requests {
 public:
  // Once `stop` is rung, requests and pauses end at once.
  agent_requests(const gateway::cli::api_client& client, const actors::bell& stop);
  agent_requests(const agent_requests&) = delete;
  agent_requests& operator=(const agent_requests&) = delete;

  // The body of a 200. Failures: errc::unavailable may pass by itself (no connection, 429, 5xx);
  // errc::forbidden is the agent's refusal; errc::io is local, such as an unreadable token file.
  messages::result<std::string> send(const std::string& method, const std::string& path,
                                     const gateway::cli::api_client::parameters& query = {},
                                     const std::string& body = {},
                                     std::chrono::seconds timeout = std::chrono::seconds(5));
  void pause(std::chrono::milliseconds time);
  bool is_stopped() const { return stop_.was_rung(); }

  // The ID of the one proxy that is registered for this service instance.
  messages::result<std::string> find_sidecar(const std::string& service_id);
  // The ID of the agent's one mesh gateway with this name; empty: with any.
  messages::result<std::string> find_gateway(const std::string& name);
  messages::result<std::string> report(const messages::ConnectionsObserved& observed);
  // With a TTL check, which pass_check() keeps passing.
  messages::result<std::string> register_proxy(const messages::NodeService& proxy);
  messages::result<std::string> pass_check(const std::string& proxy_id);
  messages::result<std::string> deregister(const std::string& proxy_id);

 private:
  gateway::cli::api_client client_;
  const actors::bell& stop_;
  gateway::cli::attention attention_;
};

}  // namespace troupe::agent
