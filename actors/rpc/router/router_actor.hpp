// The actor `router`: where a request goes. One on each io_thread. First it finds out who answers;
// where that is this node, the request is settled, permitted and delegated, so that the answer goes
// straight to who asked. Another server's go there as a forwarded_request.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/interfaces.hpp"
#include "actors/rpc/router/forwarded_request.hpp"
#include "actors/rpc/router/next_server.hpp"
#include "actors/rpc/router/other_servers.hpp"
#include "actors/rpc/router/router_metrics.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/router/token_resolution.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/runtime/leadership.hpp"
#include "actors/runtime/rate_limit.hpp"

namespace troupe::actors::router {

// The actors of this node; the readers are those of the same io_thread. A client agent has none of
// them: every request goes to a server.
struct router_needs {
  std::string datacenter;  // this node's
  kv_shard_actor kv_shard;
  catalog_actor catalog;
  raft_peer_actor raft_peer;
  bool connect_enabled = true;  // else there is no certificate authority to be asked for
  session_keeper_actor session_keeper = {};   // this node's
  coordinate_batcher_actor coordinates = {};  // none: no leader to tell them to
  pool_operator_actor pools = {};             // none: this node is in no pool
  autopilot_actor autopilot = {};
  archive_keeper_actor archives = {};
  const leadership* leads = nullptr;  // outlives the actor; null: no server, or one that is alone
  other_servers others = {};
  std::uint64_t random_seed = 0;
  std::function<std::string()> new_id = {};  // of prepared queries
  // How long a request is tried again without success.
  nanoseconds hold_timeout = messages::limits::rpc_hold_timeout;
  std::shared_ptr<rate_limit> calls = {};  // what a client agent may ask of servers; null: any
  access_rules access = {};                // of a server; null: everybody may do everything
  std::function<std::int64_t()> unix_now_ns = {};
  metrics_registry* metrics = &process_metrics();
  // Where policies, roles and tokens for all datacenters are written; empty: here.
  std::string primary_datacenter = {};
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
};

class router_state : public io_actor<router_actor> {
 public:
  router_state(caf::actor_config& config, io_thread& home, router_needs needs);

  behavior_type make_behavior() override;
  // Answers to forwarded requests, which may be of any type.
  caf::invoke_message_result consume(caf::mailbox_element& message) override;
  void on_exit() override;

  // -- for a forwarded_request --------------------------------------------------

  // `tried`: of another datacenter, in vain.
  messages::result<next_stop> next_hop(travelling_request& request,
                                       const std::vector<std::string>& tried);
  // A client agent leaves that to a server of its own.
  bool asks_other_datacenter(travelling_request& request) const {
    return !is_client() && is_elsewhere(request.context());
  }
  void send_away(const router_actor& whom, const caf::message& content,
                 std::shared_ptr<forwarded_request> request);
  next_server& servers() { return servers_; }
  router_metrics& metrics() { return metrics_; }
  // Of the last response from that datacenter; 0: unknown.
  std::uint64_t cluster_id_of(const std::string& datacenter) const;
  void note_cluster_id(const std::string& datacenter, std::uint64_t id);
  void ended(std::uint64_t ticket) { elsewhere_.erase(ticket); }
  time_point now() const;
  nanoseconds hold_timeout() const { return needs_.hold_timeout; }
  // Up to twice as long, so that many that failed together do not come together.
  nanoseconds drawn(nanoseconds pause);
  void post_after(nanoseconds pause, std::function<void()> work);
  bool has_exited() const { return has_exited_; }

 private:
  bool is_client() const { return !needs_.raft_peer; }
  bool is_elsewhere(const m::RequestContext& context) const {
    const auto& datacenter = context.datacenter();
    return !datacenter.empty() && datacenter != needs_.datacenter;
  }
  template <class Request>
  bool is_for_another(const Request& request) const;
  template <class Request>
  caf::result<answer_to<Request>> handle(Request& request);
  template <class Request>
  settled<Request> refuse_forbidden(const Request& request) const;
  void look_again(caf::response_promise answer, caf::message content);
  void handle_again(caf::response_promise& response, caf::message content);
  bool was_looked_at_again();
  template <class Request>
  caf::result<answer_to<Request>> forward(Request& request);
  void forward(travelling_request request);
  template <answerer who>
  const auto& handle_of() const;
  template <class Request>
  caf::result<answer_to<Request>> hand_on(Request& request);
  caf::result<m::CommandResult> hand_on(m::Propose& request);
  caf::result<m::PreparedQueryResult> hand_on(m::PreparedQueryExecute& request);
  caf::result<m::ServiceHealth> hand_on(m::ServiceHealthQuery& request);
  caf::result<m::Keyrings> hand_on(m::OperateKeyrings& request);
  caf::result<m::AclLoggedIn> hand_on(m::AclLogin& request);
  caf::result<m::AclRefusals> hand_on(m::AclRefusalsQuery& request);
  caf::result<m::CaConfigured> hand_on(m::CaConfigure& request);
  caf::result<m::Enrolled> hand_on(m::EnrollRequest& request);
  caf::result<m::ReplicationStatus> hand_on(m::ReplicationStatusQuery& request);

  // -- router_actor_acl.cpp
  // The secret that the primary datacenter must resolve before the request is handled; empty: none.
  template <class Request>
  std::string unresolved_token(const Request& request) const;
  std::string unresolved_token(const m::PreparedQueryExecute& request) const;
  std::string unresolved_token(const std::string& secret) const;
  void resolve_first(const std::string& secret, caf::message content);
  template <class Request, class Then, class Otherwise>
  void ask_primary(Request query, const m::QueryMeta& local, Then then, Otherwise otherwise);
  bool is_local_secret(const std::string& secret) const;
  bool replicates_tokens() const;
  caf::result<m::AclTokens> hand_on(m::AclTokenGet& request);
  caf::result<m::AclTokens> hand_on(m::AclTokensQuery& request);
  caf::result<m::AclNodeTrust> hand_on(m::AclNodeTrustQuery& request);
  caf::result<m::CommandResult> apply_filtered(m::Propose& transaction);
  void authorize_enrollment(m::EnrollRequest& request) const;

  template <class Request>
  void direct(Request&) const {}
  void direct(m::Propose& request) const;
  std::vector<std::string> other_datacenters() const;
  template <class... Requests>
  behavior_type behavior_for(request_list<Requests...>);
  // handle() for each request of an answerer: see router_actor_ways.hpp.
  template <class Request>
  using way = caf::result<answer_to<Request>> (router_state::*)(Request&);
  template <class... Requests>
  static std::tuple<way<Requests>...> ways_for(request_list<Requests...>) {
    return {&router_state::handle<Requests>...};
  }
  template <answerer who>
  using ways = decltype(ways_for(requests_for<who>{}));
  template <answerer who>
  static ways<who> ways_to();
  void on_cancel(const m::CancelQuery& cancel);

  router_needs needs_;
  next_server servers_;
  router_metrics metrics_;
  settling settling_;
  std::uint64_t ticket_mask_;  // at a server tickets of many agents meet
  // Blocking queries that went to other servers, by the ticket of who asked.
  std::unordered_map<std::uint64_t, std::shared_ptr<forwarded_request>> elsewhere_;
  std::unordered_map<caf::message_id, std::shared_ptr<forwarded_request>> unanswered_;
  // Requests on their way to be judged for good, by who sent them and as which.
  std::set<std::pair<const void*, std::uint64_t>> certain_;
  std::unordered_map<std::string, std::uint64_t> cluster_ids_;  // by datacenter
  bool has_exited_ = false;
};

router_actor spawn_router(caf::actor_system& system, io_thread& home, router_needs needs);

}  // namespace troupe::actors::router
