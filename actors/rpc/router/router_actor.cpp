#include "actors/rpc/router/router_actor.hpp"

#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/result.hpp>
#include <caf/send.hpp>

#include "actors/cluster_view/leadership.hpp"
#include "actors/rpc/router/relay_search.hpp"
#include "actors/rpc/router/server_fault.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/limits.hpp"

namespace troupe::actors::router {

router_state::router_state(caf::actor_config& config, const node_context& node, router_needs needs)
    : relay_actor(config, node),
      needs_(std::move(needs)),
      servers_(needs_.others, node_.leads, is_client(), node_.random_seed()),
      metrics_(*node_.metrics),
      lists_(std::make_shared<held_lists>(*node.thread)),
      settling_{.datacenter = node_.datacenter,
                .connect_enabled = needs_.connect_enabled,
                .datacenters = needs_.others.datacenters,
                .new_id = node_.new_id,
                .random_number = [this] { return servers_.random(); },
                .unix_now_ns = node_.unix_now_ns,
                .acl_replication = needs_.acl_replication,
                .bootstrap_reset = needs_.bootstrap_reset,
                .enrollment = needs_.enrollment,
                .prepare_registration = needs_.prepare_registration,
                .intentions_allow_by_default = needs_.intentions_allow_by_default,
                .replicated_prefixes = needs_.replicated_prefixes} {
  if (is_client()) {
    node_.access = nullptr;  // the servers authorize what it forwards
    return;
  }
  auto& handlers = *needs_.handlers;
  handlers.add<answerer::kv_shard>(needs_.kv_shard);
  handlers.add<answerer::catalog>(needs_.catalog);
  handlers.add<answerer::state_reader>(needs_.state_reader);
  handlers.add<answerer::raft_peer>(node_.raft_peer);
  handlers.add<answerer::log>(node_.raft_peer);
}

// From the gateway, from other actors of this node, and from other nodes.
router_actor::behavior_type router_state::make_behavior() {
  if (needs_.searches_for_relays)
    search_for_relays(*this);
  on_unmatched([this](envelope message) {
    const auto* type = find_request_type(message.type());
    if (type == nullptr)
      return false;
    routed_request request{type, message.take_content()};
    run(request);
    return true;
  });
  return {[](const any_request<answerer::router>&) {},
          [this](const m::CancelQuery& cancel) { on_cancel(cancel); }};
}

void router_state::fail(const m::failure& why) {
  make_response_promise().deliver(to_caf(why));
}

std::string router_state::unresolved_token(const m::RequestContext& context) const {
  if (own_work(context, node_.datacenter))
    return {};
  const auto& secret = presented_token(context);
  return node_.access->needs_resolution(secret) ? secret : std::string();
}

std::vector<std::string> router_state::other_datacenters() const {
  if (!needs_.others.datacenters)
    return {};
  auto known = needs_.others.datacenters();
  std::erase(known, node_.datacenter);
  return known;
}

// -- to other servers ----------------------------------------------------------------------

void router_state::forward(travelling_request request) {
  metrics_.sent.add();
  request.context().clear_question();
  if (needs_.agent_token && request.context().this_node() && !request.context().token_only())
    request.context().set_agent_token(needs_.agent_token());
  const auto ticket = request.context().ticket();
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
  auto next = servers_.find(leader_only, !request.sender_has_choice(), now());
  if (next && !next->bypassed.empty())
    probe(next->bypassed);
  // A server's own state is the last resort for a read that it has forwarded.
  if (relays_read(request) && (!next || tried.size() > (next->bypassed.empty() ? 0U : 1U)))
    next = next_stop{.id = {}, .to_the_leader = true};
  if (next && !next->router)
    next->router = caf::actor_cast<router_actor>(this);
  return next;
}

// No request waits for a dial to find out that the server can be reached again.
void router_state::probe(const std::string& server) {
  const auto link = needs_.others.find(server);
  if (!link || std::exchange(is_probing_, true))
    return;
  const auto done = [this, server](bool is_reachable) {
    is_probing_ = false;
    servers_.set_avoided(server, !is_reachable, now());
  };
  request(caf::actor_cast<caf::actor>(*link), caf::infinite, m::DatacentersQuery())
      .then([done](const m::Datacenters&) { done(true); },
            [done](const caf::error& why) { done(!is_link_failure(from_caf(why))); });
}

server_search* router_state::search_for(travelling_request& request) {
  if (is_client() == is_elsewhere(request.context()))
    return nullptr;
  const auto datacenter = is_client() ? std::string() : request.context().datacenter();
  if (const auto found = searches_.find(datacenter); found != searches_.end())
    return &found->second;
  // A caller can name any datacenter.
  if (!is_client() && !(needs_.others.of && needs_.others.of(datacenter)))
    return nullptr;
  return &searches_.try_emplace(datacenter, *this, datacenter).first->second;
}

std::uint64_t router_state::history_of(const std::string& datacenter) const {
  const auto found = histories_.find(datacenter.empty() ? node_.datacenter : datacenter);
  return found == histories_.end() ? 0 : found->second;
}

void router_state::note_history(const std::string& datacenter, std::uint64_t id) {
  if (id != 0)
    histories_[datacenter.empty() ? node_.datacenter : datacenter] = id;
}

void router_state::send_away(const next_stop& to, const travelling_request& sent,
                             std::shared_ptr<forwarded_request> request) {
  const auto id = next_request_id();
  if (to.to_the_leader && !to.id.empty() && !sent.may_be_repeated())
    leader_watch_.add(id, to.id, request);
  unanswered_.emplace(id, std::move(request));
  relay(to.router, id, sent.content());
}

bool router_state::intercept(envelope message) {
  if (!message.is_response())
    return false;
  leader_watch_.remove(message.request_id());
  const auto answered = unanswered_.extract(message.request_id());
  if (answered)
    answered.mapped()->on_answer(message.take_content());
  return !answered.empty();
}

// The reader that does not know a ticket does nothing.
void router_state::on_cancel(const m::CancelQuery& cancel) {
  if (const auto sent = elsewhere_.extract(cancel.ticket()))
    return sent.mapped()->cancel();
  for (const auto who :
       {answerer::lookup, answerer::kv_shard, answerer::catalog, answerer::state_reader}) {
    if (const auto* holder = needs_.handlers->find(who))
      caf::anon_send(*holder, cancel);
  }
}

// -- time ------------------------------------------------------------------------------------

nanoseconds router_state::drawn(nanoseconds pause) {
  return pause * (1000 + servers_.random() % 1000) / 1000;
}

void router_state::on_exit() {
  has_exited_ = true;
  elsewhere_.clear();
  unanswered_.clear();
  leader_watch_.clear();
  for (auto& [datacenter, search] : searches_)
    search.stop();
  servers_.clear();
  needs_.kv_shard = nullptr;
  needs_.catalog = nullptr;
  needs_.state_reader = nullptr;
  needs_.handlers = std::make_shared<handler_table>();
  needs_.others = {};
}

router_actor start(const node_context& node, router_needs needs) {
  return node.own(node.system->spawn<router_state>(node, std::move(needs)));
}

}  // namespace troupe::actors::router
