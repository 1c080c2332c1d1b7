// The actor `router`, one on each io_thread. README.md names the stages of a request.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/rpc/rate_limit.hpp"
#include "actors/rpc/router/forwarded_request.hpp"
#include "actors/rpc/router/handler_table.hpp"
#include "actors/rpc/router/leader_watch.hpp"
#include "actors/rpc/router/next_server.hpp"
#include "actors/rpc/router/other_servers.hpp"
#include "actors/rpc/router/route_core.hpp"
#include "actors/rpc/router/router_metrics.hpp"
#include "actors/rpc/router/server_search.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/router/token_resolution.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/runtime/relay_actor.hpp"
#include "messages/cluster/replication.pb.h"

namespace troupe::actors {
class request_limits;
class signing_limit;
namespace session {
class shared_session_core;
}
}  // namespace troupe::actors

namespace troupe::actors::router {

// The actors of this node; the readers are those of the same io_thread. A client agent has none of
// them: every request goes to a server.
struct router_needs {
  kv_shard_actor kv_shard;
  catalog_actor catalog;
  bool connect_enabled = true;  // else there is no certificate authority to be asked for
  state_reader_actor state_reader = {};
  // The router adds the three above, and the raft_peer.
  std::shared_ptr<handler_table> handlers = std::make_shared<handler_table>();
  std::function<m::result<void>(m::RegisterRequest&)> prepare_registration = {};
  other_servers others = {};
  std::shared_ptr<rate_limit> calls = {};  // limits.rpc_rate; null: none
  // Where policies, roles and tokens for all datacenters are written; empty: here.
  std::string primary_datacenter = {};
  std::map<std::string, std::string> replicated_prefixes = {};  // with their source datacenters
  std::function<m::AclReplication()> acl_replication = {};  // how far it is; unset: there is none
  std::function<std::uint64_t()> bootstrap_reset = {};      // as an operator left it; 0: none
  std::function<m::EnrollmentTerms()> enrollment = {};      // unset: nobody enrolls here
  // Asks whom an auth method trusts; `done` is called on the router's io_thread.
  std::function<void(m::AclOutsideRequest request, std::function<void(m::AclOutsideAnswer)> done)>
      ask_outside = {};
  std::function<std::string()> agent_token = {};  // sent with a client agent's own requests
  token_resolution_options resolution = {};
  std::optional<bool> token_replication = {};  // as configured, like the next
  bool allow_tokenless_agents = false;
  std::function<m::result<m::ReplicationStatus>()> replication_status = {};  // of a server
  // Of a server, shared by its routers; null: none.
  std::shared_ptr<request_limits> limits = {};
  std::shared_ptr<signing_limit> signing = {};
  std::shared_ptr<session::shared_session_core> sessions = {};
  bool searches_for_relays = false;  // one router of a server does
  bool intentions_allow_by_default = false;
};

class router_state : public relay_actor<router_actor> {
 public:
  router_state(caf::actor_config& config, const node_context& node, router_needs needs);

  const char* name() const override { return "router"; }
  behavior_type make_behavior() override;
  // Answers to forwarded requests, which may be of any type.
  bool intercept(envelope message) override;
  void on_exit() override;

  // -- for a forwarded_request --------------------------------------------------

  // `tried`: of another datacenter, in vain.
  messages::result<next_stop> next_hop(travelling_request& request,
                                       const std::vector<std::string>& tried);
  // A client agent leaves that to a server of its own.
  bool asks_other_datacenter(travelling_request& request) const {
    return !is_client() && is_elsewhere(request.context());
  }
  bool relays_read(travelling_request& request) const {
    return !is_client() && !request.is_for_the_leader() && !is_elsewhere(request.context());
  }
  void send_away(const next_stop& to, const travelling_request& sent,
                 std::shared_ptr<forwarded_request> request);
  next_server& servers() { return servers_; }
  // Null: the request has no choice of servers.
  server_search* search_for(travelling_request& request);
  held_lists& lists() { return *lists_; }
  router_metrics& metrics() { return metrics_; }
  // Of the last response from that datacenter; 0: unknown.
  std::uint64_t history_of(const std::string& datacenter) const;
  void note_history(const std::string& datacenter, std::uint64_t id);
  void ended(std::uint64_t ticket) { elsewhere_.erase(ticket); }
  nanoseconds hold_timeout() const { return node_.hold_timeout; }
  // Up to twice as long, so that many that failed together do not come together.
  nanoseconds drawn(nanoseconds pause);
  bool has_exited() const { return has_exited_; }

  // -- for rules ------------------------------------------------------------------

  const router_needs& needs() const { return needs_; }
  // Null: this node does not run it.
  template <answerer Who>
  handler_actor<Who> handler() const {
    const auto* found = needs_.handlers->find(Who);
    return found != nullptr ? caf::actor_cast<handler_actor<Who>>(*found) : handler_actor<Who>();
  }
  bool is_client() const { return !node_.raft_peer; }
  bool is_elsewhere(const m::RequestContext& context) const {
    const auto& datacenter = context.datacenter();
    return !datacenter.empty() && datacenter != node_.datacenter;
  }
  std::vector<std::string> other_datacenters() const;
  // The secret that the primary datacenter must resolve before the request is handled; empty: none.
  std::string unresolved_token(const m::RequestContext& context) const;
  caf::strong_actor_ptr keep_alive() { return ctrl(); }
  // Answers the current request.
  void fail(const messages::failure& why);

 private:
  enum class stage : std::uint8_t { admit, choose, authenticate, validate, authorize, dispatch };
  struct routed_request {
    const request_type* type;
    caf::message content;
    stage resumes_at = stage::admit;
    route chosen = route::local;
    bool has_caught_up = false;
    request_type::outcome outcome = {};  // set: no handler is needed

    request_type::message& message() { return m::mutable_protobuf_in(content); }
  };
  struct suspended_request {
    routed_request request;
    caf::response_promise response;
    time_point deadline;
    bool is_over = false;
  };
  using suspended = std::shared_ptr<suspended_request>;

  // -- pipeline.cpp ---------------------------------------------------------------

  void run(routed_request& request);
  bool admit(routed_request& request);
  bool choose(routed_request& request);
  bool authenticate(routed_request& request);
  bool validate(routed_request& request);
  bool authorize(routed_request& request);
  bool dispatch(routed_request& request);
  bool refuse(const m::failure& why);
  route route_of(routed_request& request) const;
  suspended suspend(routed_request& request, stage resumes_at);
  void resume(const suspended& held);
  void catch_up(const suspended& held);
  void reroute_if_outdated(const std::weak_ptr<suspended_request>& waiting);

  void forward(travelling_request request);
  void probe(const std::string& server);
  void on_cancel(const m::CancelQuery& cancel);

  router_needs needs_;
  next_server servers_;
  router_metrics metrics_;
  std::shared_ptr<held_lists> lists_;
  settling settling_;
  // Blocking queries that went to other servers, by the ticket of who asked.
  std::unordered_map<std::uint64_t, std::shared_ptr<forwarded_request>> elsewhere_;
  std::unordered_map<std::uint64_t, std::shared_ptr<forwarded_request>> unanswered_;
  std::unordered_map<std::string, std::uint64_t> histories_;  // by datacenter
  std::map<std::string, server_search> searches_;             // likewise
  leader_watch leader_watch_{*this};
  bool is_probing_ = false;
  bool has_exited_ = false;
};

router_actor start(const node_context& node, router_needs needs);

}  // namespace troupe::actors::router
