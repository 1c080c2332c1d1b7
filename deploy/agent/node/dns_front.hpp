// The agent's DNS interface put together: an actor on every io_thread and the listeners in front of
// them.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "actors/authorization/agent_tokens.hpp"
#include "actors/net/tls_stream.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/node_context.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

class dns_resolvers;

struct dns_front_needs {
  const std::vector<std::unique_ptr<actors::io_thread>>* threads = nullptr;  // outlive the front
  std::vector<actors::router_actor> routers;  // of these threads, in their order
  actors::request_cache_actor cache = {};
  std::shared_ptr<const actors::agent_tokens> tokens = {};
  actors::net::current_tls tls = {};   // of DNS over TLS
  dns_resolvers* resolvers = nullptr;  // gets the actors
  std::shared_ptr<const std::atomic<bool>> awaits_token = {};
};

class dns_front {
 public:
  // The faults in the settings that open() would fail with.
  static messages::result<void> check(const agent_config& config);

  // Listens on every address of the configuration; on none with a negative port. Fails with a line
  // that names the address or the setting.
  static messages::result<std::unique_ptr<dns_front>> open(const actors::node_context& node,
                                                           const agent_config& config,
                                                           dns_front_needs needs);
  ~dns_front();  // closes
  dns_front(const dns_front&) = delete;
  dns_front& operator=(const dns_front&) = delete;

  // No more questions; the actors are told to end.
  void close();

 private:
  struct parts;
  explicit dns_front(std::unique_ptr<parts> made);

  std::unique_ptr<parts> parts_;
};

}  // namespace troupe::agent
