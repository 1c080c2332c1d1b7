#include "actors/rpc/router/router_actor.hpp"

#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/result.hpp>
#include <caf/send.hpp>

#include "actors/rpc/router/relay_search.hpp"
#include "actors/rpc/router/state_check.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolated_request.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/request_limits.hpp"
#include "actors/runtime/seen_state.hpp"
#include "messages/command.pb.h"
#include "messages/error_reason.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/http.hpp"

namespace troupe::actors::router {

using messages::errc;
using messages::failure;

namespace {

// Validation comes before authorization, and a small config entry may hold many regular
// expressions. Keys and the rows of a restore are bytes, which nothing looks into.
bool is_slow_to_settle(const request_type::message& request) {
  if (request.GetDescriptor() != m::Propose::descriptor())
    return false;
  const auto& proposal = static_cast<const m::Propose&>(request);
  const auto& command = proposal.command();
  if (proposal.context().this_node() || command.has_kv() || command.has_restore())
    return false;
  if (command.acl().has_bootstrap())  // reads and deletes the reset file
    return true;
  return command.has_config_entry_set() || command.ByteSizeLong() > m::limits::io_thread_bytes_max;
}

failure rpc_rate_exceeded(router_metrics& metrics) {
  metrics.exceeded.add();
  m::limit_reached<"rpc_rate">();
  return {errc::too_many_requests, "RPC rate limit exceeded", m::error_reason::rate_limited};
}

// A server that has just been cut off would hold the request for all of rpc_hold_timeout.
void refuse_once_outdated(router_state& router,
                          const std::weak_ptr<std::optional<caf::response_promise>>& response) {
  constexpr std::chrono::milliseconds interval{250};
  router.post_after(interval, [&router, alive = router.keep_alive(), response] {
    const auto waiting = response.lock();
    if (!waiting || !*waiting || router.has_exited())
      return;
    if (!is_outdated(*router.needs().leads))
      return refuse_once_outdated(router, response);
    (*waiting)->deliver(to_caf(outdated_failure()));
    waiting->reset();
  });
}

}  // namespace

router_state::router_state(caf::actor_config& config, io_thread& home, router_needs needs)
    : io_actor(config, home),
      needs_(std::move(needs)),
      servers_(needs_.others, needs_.leads, is_client(), needs_.random_seed),
      metrics_(*needs_.metrics),
      lists_(std::make_shared<held_lists>(home)),
      settling_{.datacenter = needs_.datacenter,
                .connect_enabled = needs_.connect_enabled,
                .datacenters = needs_.others.datacenters,
                .new_id = needs_.new_id,
                .random_number = [this] { return servers_.random(); },
                .unix_now_ns = needs_.unix_now_ns,
                .acl_replication = needs_.acl_replication,
                .bootstrap_reset = needs_.bootstrap_reset,
                .enrollment = needs_.enrollment,
                .prepare_external_checks = needs_.prepare_external_checks} {}

// From the gateway, from other actors of this node, and from other nodes.
router_actor::behavior_type router_state::make_behavior() {
  if (needs_.searches_for_relays)
    search_for_relays(*this);
  set_default_handler(
      [this](caf::scheduled_actor* self, caf::message_view& view) -> caf::result<caf::message> {
        const auto* type = find_request_type(m::type_of(view.content()));
        if (type == nullptr)
          return caf::print_and_drop(self, view);
        isolate_request(*this, fault_area::rpc, type->name(),
                        [&] { handle(*type, view.move_content_to_message()); });
        return caf::delegated<caf::message>();
      });
  return {[](const any_request<answerer::router>&) {},
          [this](const m::CancelQuery& cancel) { on_cancel(cancel); }};
}

// -- the way of every request ----------------------------------------------------------

void router_state::handle(const request_type& type, caf::message content) {
  const auto& envelope = *current_mailbox_element();
  if (auto settled = settled_.extract({envelope.sender.get(), envelope.mid.integer_value()}))
    return dispatch(type, std::move(content), std::move(settled.mapped()));
  auto& request = m::mutable_protobuf_in(content);
  // Its requests to each source come back here, and are admitted and authorized then.
  if (const auto* options = type.options(request);
      options != nullptr && !options->lookup().sources().empty() && needs_.lookups) {
    delegate(needs_.lookups, std::move(content));
    return;
  }
  if (auto admitted = admit(type, request); !admitted)
    return fail(admitted.error());
  type.redirect(request, *this);
  const bool is_certain = was_looked_at_again();
  const auto verdict = needs_.leads == nullptr || is_certain || is_elsewhere(type.context(request))
                           ? state_verdict::serve
                           : check_state(*needs_.leads, type, request);
  if (!verdict)
    return fail(verdict.error());
  if (is_for_another(type, request) || *verdict == state_verdict::forward)
    return forward(type, std::move(content));
  if (needs_.access)
    type.narrow_identity(request, needs_.datacenter);
  if (needs_.resolution.tokens && !is_certain) {
    if (const auto secret = type.unresolved_token(request, *this); !secret.empty())
      return resolve_first(secret, std::move(content));
  }
  if (*verdict == state_verdict::catch_up)
    return look_again(make_response_promise(), std::move(content));
  if (envelope.mid.is_request() && is_slow_to_settle(request))
    return settle_on_worker(type, std::move(content), is_certain);
  auto outcome = type.settle(request, settling_);
  dispatch(type, std::move(content), {std::move(outcome), is_certain});
}

// What a server's own HTTP and DNS clients ask, directly or through its caches, counts here, once.
// Other nodes' requests were counted by the link that they came on.
messages::result<void> router_state::admit(const request_type& type,
                                           request_type::message& request) {
  if (!needs_.limits)
    return {};
  auto& context = type.mutable_context(request);
  const bool is_exempt = context.rate_exempt() || context.this_node() ||
                         current_sender().get() == ctrl() || !type.is_rate_limited(request);
  context.set_rate_exempt(true);
  if (is_exempt)
    return {};
  const auto at = now();
  if (needs_.calls && !needs_.calls->take(at))
    return rpc_rate_exceeded(metrics_);
  return needs_.limits->admit(type.name(), at);
}

// The rest needs the request to be the current message, so it goes through the mailbox again.
void router_state::settle_on_worker(const request_type& type, caf::message content,
                                    bool is_certain) {
  struct job {
    caf::message content;
    settling here;
    request_type::outcome outcome = {};
  };
  const auto work = std::make_shared<job>(job{std::move(content), settling_});
  work->here.random_number = random_seed;
  home().run_beside(
      [work, &type] {
        const auto settle = [&] {
          work->outcome = type.settle(m::mutable_protobuf_in(work->content), work->here);
        };
        if (!completes(fault_area::rpc, type.name(), settle))
          work->outcome = internal_error();
      },
      [this, alive = keep_alive(), work, is_certain, response = make_response_promise()]() mutable {
        if (has_exited_)
          return;
        settled_[{response.source().get(), response.id().integer_value()}] = {
            std::move(work->outcome), is_certain};
        handle_again(response, std::move(work->content));
      });
}

void router_state::dispatch(const request_type& type, caf::message content,
                            settled_request settled) {
  auto& request = m::mutable_protobuf_in(content);
  auto& [outcome, is_certain] = settled;
  // A malformed request is refused as such, unless the reason is not for every caller to learn.
  if (!outcome || type.is.authorizes_first) {
    auto denial = refuse_forbidden(type, request);
    if (denial && !is_certain)
      return look_again(make_response_promise(), std::move(content));
    if (denial)
      outcome = std::move(denial);
  }
  if (outcome && !*outcome)
    return fail(outcome->error());
  if (outcome)
    return make_response_promise().deliver(m::to_actor_message(std::move(**outcome)));
  if (type.route(request, *this))
    return;
  // These respond before they propose, so the sender would never learn who leads.
  if ((type.is.by == answerer::coordinates || type.is.by == answerer::node_excluder ||
       type.is.by == answerer::check_coordinator) &&
      type.context(request).to_leader() && needs_.leads != nullptr && !needs_.leads->leads()) {
    const auto leader = needs_.leads->leader();
    return fail({errc::not_leader, leader ? *leader : ""});
  }
  const auto handler = handle_of(type.is.by);
  if (!handler && type.is.by == answerer::check_coordinator)
    return fail({errc::conflict, "external_checks.enabled is not set on the leader"});
  if (!handler)  // of a server that is in no pool
    return fail({errc::no_leader, "No cluster leader"});
  delegate(handler, std::move(content));
}

void router_state::fail(const failure& why) {
  make_response_promise().deliver(to_caf(why));
}

bool router_state::is_for_another(const request_type& type,
                                  const request_type::message& request) const {
  const auto& context = type.context(request);
  const bool another_leads = needs_.leads && !needs_.leads->leads();
  return is_client() || is_elsewhere(context) ||
         (another_leads && type.is_for_the_leader(request) && !context.to_leader());
}

request_type::outcome router_state::refuse_forbidden(const request_type& type,
                                                     const request_type::message& request) const {
  if (!needs_.access || type.is_public(request))
    return std::nullopt;
  const auto who = needs_.access->find(type.context(request));
  if (!who)
    return who.error();
  return type.refuse_forbidden(request, {**who, *needs_.access});
}

caf::actor router_state::handle_of(answerer who) const {
  switch (who) {
    case answerer::kv_shard:
      return caf::actor_cast<caf::actor>(needs_.kv_shard);
    case answerer::catalog:
      return caf::actor_cast<caf::actor>(needs_.catalog);
    case answerer::state_reader:
      return caf::actor_cast<caf::actor>(needs_.state_reader);
    case answerer::raft_peer:
    case answerer::log:
      return caf::actor_cast<caf::actor>(needs_.raft_peer);
    case answerer::pools:
      return needs_.pools;
    case answerer::archives:
      return needs_.archives;
    case answerer::session_keeper:
      return needs_.session_keeper;
    case answerer::autopilot:
      return needs_.autopilot;
    case answerer::coordinates:
      return needs_.coordinates;
    case answerer::node_excluder:
      return needs_.node_excluder;
    case answerer::check_coordinator:
      return needs_.check_coordinator;
    case answerer::router:
      break;
  }
  return nullptr;
}

std::string router_state::unresolved_token(const m::RequestContext& context) const {
  if (own_work(context, needs_.datacenter))
    return {};
  const auto& secret = presented_token(context);
  return needs_.access->needs_resolution(secret) ? secret : std::string();
}

void router_state::resolve_first(const std::string& secret, caf::message content) {
  resolve_token(*this, needs_.resolution, needs_.primary_datacenter, secret,
                [this, response = make_response_promise(),
                 content = std::move(content)](bool resolved) mutable {
                  if (resolved)
                    handle_again(response, std::move(content));
                  else  // it may be a local token that this server has not applied yet
                    look_again(response, std::move(content));
                });
}

// A permission that was just given may not have come here yet. So nobody is refused by a state that
// may be old: it is judged once more when that is as new as the request.
void router_state::look_again(caf::response_promise answer, caf::message content) {
  const auto waiting = std::make_shared<std::optional<caf::response_promise>>(std::move(answer));
  const auto& context = find_request_type(m::type_of(content))->context(m::protobuf_in(content));
  if (context.needs_current() && needs_.leads != nullptr)
    refuse_once_outdated(*this, waiting);
  request(needs_.raft_peer, caf::infinite, m::ReadIndexQuery{})
      .then(
          [this, waiting, content = std::move(content)](const m::ReadIndexReply&) mutable {
            if (auto response = std::exchange(*waiting, std::nullopt)) {
              certain_.emplace(response->source().get(), response->id().integer_value());
              handle_again(*response, std::move(content));
            }
          },
          [waiting](const caf::error& why) {
            if (auto response = std::exchange(*waiting, std::nullopt))
              response->deliver(why);
          });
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

std::vector<std::string> router_state::other_datacenters() const {
  if (!needs_.others.datacenters)
    return {};
  auto known = needs_.others.datacenters();
  std::erase(known, needs_.datacenter);
  return known;
}

// -- to other servers ----------------------------------------------------------------------

void router_state::forward(const request_type& type, caf::message content) {
  const auto& request = m::protobuf_in(content);
  if (is_client() && needs_.calls && type.is_rate_limited(request) && !needs_.calls->take(now()))
    return fail(rpc_rate_exceeded(metrics_));
  if (auto encodable = type.check_encodable(request); !encodable)
    return fail(encodable.error());
  forward(travelling_request(type, std::move(content)));
}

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
  auto next = servers_.find(leader_only, now());
  // A server's own state is the last resort for a read that it has forwarded.
  if (relays_read(request) && (!next || !tried.empty()))
    next = next_stop{.id = {}, .to_the_leader = true};
  if (next && !next->router)
    next->router = caf::actor_cast<router_actor>(this);
  return next;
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
  const auto found = histories_.find(datacenter.empty() ? needs_.datacenter : datacenter);
  return found == histories_.end() ? 0 : found->second;
}

void router_state::note_history(const std::string& datacenter, std::uint64_t id) {
  if (id != 0)
    histories_[datacenter.empty() ? needs_.datacenter : datacenter] = id;
}

void router_state::send_away(const router_actor& whom, const caf::message& content,
                             std::shared_ptr<forwarded_request> request) {
  const auto id = new_request_id(caf::message_priority::normal);
  unanswered_.emplace(id.response_id(), std::move(request));
  caf::actor_cast<caf::strong_actor_ptr>(whom)->enqueue(
      caf::make_mailbox_element(caf::strong_actor_ptr(ctrl()), id, {}, content), context());
}

caf::invoke_message_result router_state::handle_message(caf::mailbox_element& message) {
  if (!message.mid.is_response())
    return io_actor::handle_message(message);
  const auto answered = unanswered_.extract(message.mid);
  if (!answered)
    return io_actor::handle_message(message);
  answered.mapped()->on_answer(message.move_content_to_message());
  return caf::invoke_message_result::consumed;
}

// The reader that does not know a ticket does nothing.
void router_state::on_cancel(const m::CancelQuery& cancel) {
  if (const auto sent = elsewhere_.extract(cancel.ticket()))
    return sent.mapped()->cancel();
  if (needs_.lookups)
    caf::anon_send(needs_.lookups, cancel);
  if (is_client())
    return;
  send(needs_.kv_shard, cancel);
  send(needs_.catalog, cancel);
  send(needs_.state_reader, cancel);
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
  for (auto& [datacenter, search] : searches_)
    search.stop();
  servers_.clear();
  needs_.kv_shard = nullptr;
  needs_.catalog = nullptr;
  needs_.state_reader = nullptr;
  needs_.raft_peer = nullptr;
  needs_.session_keeper = nullptr;
  needs_.coordinates = nullptr;
  needs_.node_excluder = nullptr;
  needs_.check_coordinator = nullptr;
  needs_.lookups = nullptr;
  needs_.pools = nullptr;
  needs_.autopilot = nullptr;
  needs_.archives = nullptr;
  needs_.others = {};
}

router_actor spawn_router(caf::actor_system& system, io_thread& home, router_needs needs) {
  return system.spawn<router_state>(std::ref(home), std::move(needs));
}

}  // namespace troupe::actors::router
