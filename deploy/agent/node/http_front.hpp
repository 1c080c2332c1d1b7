// The agent's HTTP API put together: a gateway on every io_thread and the listeners in front of
// them.
#pragma once

#include <filesystem>
#include <memory>
#include <vector>

#include <caf/actor.hpp>

#include "actors/agent/interface.hpp"
#include "actors/agent/remote_exec/remote_job.hpp"
#include "actors/agent/watches/watches.hpp"
#include "actors/authorization/agent_tokens.hpp"
#include "actors/cluster/interface.hpp"
#include "actors/mesh/ca/interface.hpp"
#include "actors/net/tls_stream.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/rpc/results/service_list.hpp"
#include "actors/rpc/results/shared_answers.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/runtime/shared_number.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "gateway/http/gateway_needs.hpp"
#include "messages/limits.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

struct http_front_needs {
  const std::vector<std::unique_ptr<actors::io_thread>>* threads = nullptr;  // outlive the front
  std::vector<actors::router_actor> routers;  // of these threads, in their order
  gateway::gateway_needs targets;             // without `shared`
  // Of one address; a reload changes it.
  actors::shared_number connections_per_client_max = 0;
  std::shared_ptr<actors::agent_tokens> tokens = {};
  actors::net::current_tls tls = {};  // of HTTPS
  // With the readers of each thread; empty on a client agent.
  std::vector<std::shared_ptr<actors::shared_answers>> shared = {};
  std::filesystem::path data_dir = {};
  std::size_t unread_response_bytes = messages::limits::unfetched_answers_bytes_max;
};

class http_front {
 public:
  // Listens on every address of the configuration. Fails with a line that names the address.
  static messages::result<std::unique_ptr<http_front>> open(const actors::node_context& node,
                                                            const agent_config& config,
                                                            http_front_needs needs);
  ~http_front();  // closes
  http_front(const http_front&) = delete;
  http_front& operator=(const http_front&) = delete;

  // Asks this agent as its clients do; only on the first of the threads.
  actors::watches::ask_function own_api() const;
  // Also writes, by the agent's own token.
  actors::remote_exec::call_function own_calls(std::shared_ptr<actors::agent_tokens> tokens) const;

  // No more connections; those that there are go on.
  void stop_listening();
  // The gateways are told to end, too.
  void close();

 private:
  struct parts;
  explicit http_front(std::unique_ptr<parts> made);

  std::unique_ptr<parts> parts_;
};

}  // namespace troupe::agent
