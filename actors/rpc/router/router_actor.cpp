#include "actors/rpc/router/router_actor.hpp"

#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/result.hpp>

#include "actors/acl/all_refusals.hpp"
#include "actors/acl/binding_rule_validation.hpp"
#include "actors/acl/login_flow.hpp"
#include "actors/acl/primary_writes.hpp"
#include "actors/ca/authority_configuration.hpp"
#include "actors/ca/enrollment_flow.hpp"
#include "actors/catalog/service_elsewhere.hpp"
#include "actors/gossip_member/pools/all_keyrings.hpp"
#include "actors/prepared_query/query_failover.hpp"
#include "actors/runtime/errors.hpp"

namespace troupe::actors::router {

using messages::errc;
using messages::failure;

namespace {

// What depends on the leader's clock or needs an id made by it.
bool is_for_the_keeper(const m::Command& command) {
  switch (command.kind_case()) {
    case m::Command::kKv:
      return command.kv().verb() == m::KvWrite::LOCK;
    case m::Command::kSessionCreate:
    case m::Command::kSessionDestroy:
    case m::Command::kTxn:
      return true;
    default:
      return false;
  }
}

}  // namespace

router_state::router_state(caf::actor_config& config, io_thread& home, router_needs needs)
    : io_actor(config, home),
      needs_(std::move(needs)),
      servers_(needs_.others, needs_.leads, is_client(), needs_.random_seed),
      metrics_(*needs_.metrics),
      settling_{.datacenter = needs_.datacenter,
                .connect_enabled = needs_.connect_enabled,
                .datacenters = needs_.others.datacenters,
                .new_id = needs_.new_id,
                .random_number = [this] { return servers_.random(); },
                .unix_now_ns = needs_.unix_now_ns,
                .acl_replication = needs_.acl_replication,
                .bootstrap_reset = needs_.bootstrap_reset,
                .enrollment = needs_.enrollment},
      ticket_mask_(servers_.random()) {}

router_actor::behavior_type router_state::make_behavior() {
  return behavior_for(routed_requests{});
}

// From the gateway, from other actors of this node, and from other nodes.
template <class... Requests>
router_actor::behavior_type router_state::behavior_for(request_list<Requests...>) {
  return {[this, way = std::get<way<Requests>>(ways_to<rule<Requests>::by>())](Requests& request) {
            return (this->*way)(request);
          }...,
          [this](const m::CancelQuery& cancel) { on_cancel(cancel); }};
}

// -- the way of every request ----------------------------------------------------------

// A permission that was just given may not have come here yet. So nobody is refused by a state that
// may be old: it is judged once more when that is as new as the request.
void router_state::look_again(caf::response_promise answer, caf::message content) {
  request(needs_.raft_peer, caf::infinite, m::ReadIndexQuery{})
      .then(
          [this, answer, content = std::move(content)](const m::ReadIndexReply&) mutable {
            certain_.emplace(answer.source().get(), answer.id().integer_value());
            handle_again(answer, std::move(content));
          },
          [answer](const caf::error& why) mutable { answer.deliver(why); });
}

void router_state::handle_again(caf::response_promise& response, caf::message content) {
  enqueue(caf::make_mailbox_element(response.source(), response.id(), response.stages(),
                                    std::move(content)),
          context());
}

bool router_state::was_looked_at_again() {
  if (certain_.empty())
    return false;
  const auto& message = *current_mailbox_element();
  return certain_.erase({message.sender.get(), message.mid.integer_value()}) > 0;
}

caf::result<m::CommandResult> router_state::hand_on(m::Propose& request) {
  if (const auto& write = request.command().acl(); write.has_binding_rule_set() && needs_.access) {
    if (auto valid = validate_binding_rule(write.binding_rule_set().rule(), *needs_.access); !valid)
      return to_caf(valid.error());
  }
  if (needs_.access && request.command().has_txn())
    return apply_filtered(request);
  if (is_for_the_keeper(request.command()))
    return delegate(needs_.session_keeper, std::move(request));
  return delegate(needs_.raft_peer, std::move(request));
}

// Its own datacenter first, then those that it names for when nothing is healthy here.
caf::result<m::PreparedQueryResult> router_state::hand_on(m::PreparedQueryExecute& request) {
  auto promise = make_response_promise<m::PreparedQueryResult>();
  const auto query = std::make_shared<query_failover<router_state>>(
      *this, caf::strong_actor_ptr(ctrl()), needs_.datacenter, std::move(request), promise);
  query->ask_here(needs_.catalog, needs_.others.datacenters);
  return promise;
}

caf::result<m::ServiceHealth> router_state::hand_on(m::ServiceHealthQuery& request) {
  // Another datacenter fails over to this one and has to see the rows. One of 0.9.1 passes on what
  // its own asker takes.
  if (request.or_elsewhere() && !request.context().datacenter().empty()) {
    request.mutable_context()->clear_takes_encoded();
    request.mutable_options()->clear_follow();
  }
  // Whoever names a datacenter wants to know of that one.
  if (!request.or_elsewhere() || !request.context().datacenter().empty() ||
      other_datacenters().empty())
    return delegate(needs_.catalog, std::move(request));
  auto promise = make_response_promise<m::ServiceHealth>();
  std::make_shared<service_elsewhere>(*this, caf::strong_actor_ptr(ctrl()), needs_.catalog,
                                      std::move(request), needs_.others.datacenters, promise)
      ->start();
  return promise;
}

caf::result<m::Keyrings> router_state::hand_on(m::OperateKeyrings& request) {
  if (!needs_.pools)
    return to_caf({errc::no_leader, "No cluster leader"});
  auto others = other_datacenters();
  if (request.by_another_datacenter() || request.local_only() || others.empty())
    return delegate(needs_.pools, std::move(request));
  auto promise = make_response_promise<m::Keyrings>();
  std::make_shared<all_keyrings>(*this, caf::strong_actor_ptr(ctrl()), std::move(request),
                                 std::move(others), promise)
      ->start(needs_.pools);
  return promise;
}

caf::result<m::AclLoggedIn> router_state::hand_on(m::AclLogin& request) {
  if (needs_.unix_now_ns)
    request.set_now_ns(needs_.unix_now_ns());
  request.clear_heard();  // only what this server hears itself counts
  auto promise = make_response_promise<m::AclLoggedIn>();
  std::make_shared<login>(*this, caf::strong_actor_ptr(ctrl()), std::move(request), promise)
      ->start({.catalog = needs_.catalog,
               .ask_outside = needs_.ask_outside,
               .for_this_datacenter = !needs_.primary_datacenter.empty()});
  return promise;
}

caf::result<m::AclRefusals> router_state::hand_on(m::AclRefusalsQuery& request) {
  auto own = needs_.access ? needs_.access->refusals() : m::AclRefusals();
  if (request.of_this_server() || !needs_.others.ids)
    return own;
  auto promise = make_response_promise<m::AclRefusals>();
  request.set_of_this_server(true);
  gather_refusals(*this, std::move(request), needs_.others, std::move(own), promise);
  return promise;
}

caf::result<m::CaConfigured> router_state::hand_on(m::CaConfigure& request) {
  auto promise = make_response_promise<m::CaConfigured>();
  configure_authority(*this, needs_.catalog, std::move(request), promise);
  return promise;
}

caf::result<m::Enrolled> router_state::hand_on(m::EnrollRequest& request) {
  authorize_enrollment(request);
  auto promise = make_response_promise<m::Enrolled>();
  request.clear_heard();  // only what this server hears itself counts
  std::make_shared<enrollment>(*this, caf::strong_actor_ptr(ctrl()), std::move(request), promise)
      ->start(needs_.catalog, needs_.ask_outside);
  return promise;
}

caf::result<m::ReplicationStatus> router_state::hand_on(m::ReplicationStatusQuery& request) {
  if (!needs_.replication_status || (needs_.leads && !needs_.leads->leads()))
    return to_caf({errc::no_leader, "No cluster leader"});
  auto status = needs_.replication_status();
  if (!status)
    return to_caf(status.error());
  if (request.sources_only())
    status->clear_replicators();
  return *std::move(status);
}

// What a node does of its own accord is about its own datacenter.
void router_state::direct(m::Propose& request) const {
  if (is_client() || needs_.primary_datacenter.empty() || is_elsewhere(request.context()) ||
      request.context().this_node() || request.context().has_other_node())
    return;
  // Only the leader is certain to know a local token that a login has just created.
  const auto& acl = request.command().acl();
  const bool ends_global_token = acl.has_logout() && needs_.resolution.tokens &&
                                 needs_.leads->leads() && !is_local_secret(acl.logout());
  if (ends_global_token || is_for_all_datacenters(request.command(), needs_.access.get()))
    request.mutable_context()->set_datacenter(needs_.primary_datacenter);
}

std::vector<std::string> router_state::other_datacenters() const {
  if (!needs_.others.datacenters)
    return {};
  auto known = needs_.others.datacenters();
  std::erase(known, needs_.datacenter);
  return known;
}

// -- to other servers ----------------------------------------------------------------------

void router_state::forward(travelling_request request) {
  metrics_.sent.add();
  request.context().clear_question();
  if (needs_.agent_token && request.context().this_node() && !request.context().token_only())
    request.context().set_agent_token(needs_.agent_token());
  const auto ticket = request.context().ticket();
  if (ticket != 0)
    request.context().set_ticket(ticket ^ ticket_mask_);
  const auto sent = std::make_shared<forwarded_request>(
      *this, caf::strong_actor_ptr(ctrl()), std::move(request), ticket, make_response_promise());
  if (ticket != 0)
    elsewhere_[ticket] = sent;
  sent->send();
}

messages::result<next_stop> router_state::next_hop(travelling_request& request,
                                                   const std::vector<std::string>& tried) {
  if (asks_other_datacenter(request)) {
    const auto& there = request.context().datacenter();
    auto found = servers_.find_in(there, tried, now());
    if (found)
      metrics_.sent_to(there);
    return found;
  }
  const bool leader_only = !is_elsewhere(request.context()) && request.is_for_the_leader();
  auto next = servers_.find(leader_only, now());
  if (next && !next->router)
    next->router = caf::actor_cast<router_actor>(this);
  return next;
}

std::uint64_t router_state::cluster_id_of(const std::string& datacenter) const {
  const auto found = cluster_ids_.find(datacenter.empty() ? needs_.datacenter : datacenter);
  return found == cluster_ids_.end() ? 0 : found->second;
}

void router_state::note_cluster_id(const std::string& datacenter, std::uint64_t id) {
  if (id != 0)
    cluster_ids_[datacenter.empty() ? needs_.datacenter : datacenter] = id;
}

void router_state::send_away(const router_actor& whom, const caf::message& content,
                             std::shared_ptr<forwarded_request> request) {
  const auto id = new_request_id(caf::message_priority::normal);
  unanswered_.emplace(id.response_id(), std::move(request));
  caf::actor_cast<caf::strong_actor_ptr>(whom)->enqueue(
      caf::make_mailbox_element(caf::strong_actor_ptr(ctrl()), id, {}, content), context());
}

caf::invoke_message_result router_state::consume(caf::mailbox_element& message) {
  const auto answered = unanswered_.extract(message.mid);
  if (!answered)
    return io_actor::consume(message);
  answered.mapped()->on_answer(message.move_content_to_message());
  return caf::invoke_message_result::consumed;
}

// The reader that does not know a ticket does nothing.
void router_state::on_cancel(const m::CancelQuery& cancel) {
  if (const auto sent = elsewhere_.extract(cancel.ticket()))
    return sent.mapped()->cancel();
  if (is_client())
    return;
  send(needs_.kv_shard, cancel);
  send(needs_.catalog, cancel);
}

// -- time ------------------------------------------------------------------------------------

time_point router_state::now() const {
  return system().clock().now();
}

nanoseconds router_state::drawn(nanoseconds pause) {
  return pause * (1000 + servers_.random() % 1000) / 1000;
}

void router_state::post_after(nanoseconds pause, std::function<void()> work) {
  home().post_after(pause, std::move(work));
}

void router_state::on_exit() {
  has_exited_ = true;
  elsewhere_.clear();
  unanswered_.clear();
  servers_.clear();
  needs_.kv_shard = nullptr;
  needs_.catalog = nullptr;
  needs_.raft_peer = nullptr;
  needs_.session_keeper = nullptr;
  needs_.coordinates = nullptr;
  needs_.pools = nullptr;
  needs_.autopilot = nullptr;
  needs_.archives = nullptr;
  needs_.others = {};
}

router_actor spawn_router(caf::actor_system& system, io_thread& home, router_needs needs) {
  return system.spawn<router_state>(std::ref(home), std::move(needs));
}

}  // namespace troupe::actors::router
