// The stages of a request. Each returns false if it has ended or suspended the request.
#include <algorithm>
#include <array>
#include <utility>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/condition_kinds.hpp"
#include "actors/rpc/request_limits.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolated_request.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/conditions.hpp"
#include "messages/error_reason.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::router {

namespace {

bool reads_state(const request_type& type) {
  return type.is.by <= answerer::state_reader;
}

m::failure state_behind_failure(condition_table& conditions) {
  conditions.raise({condition_kinds::state_behind,
                    {},
                    "A server without a leader lacks a write that agents have seen",
                    {},
                    false},
                   std::chrono::seconds{10});
  return {m::errc::no_leader,
          "No cluster leader: the remaining servers lack a write that this agent has "
          "seen, which may have revoked access; restore the quorum, or accept their "
          "state with `troupe operator cluster forget`",
          m::error_reason::state_behind};
}

}  // namespace

void router_state::run(routed_request& request) {
  static constexpr std::array stages{&router_state::admit,        &router_state::choose,
                                     &router_state::authenticate, &router_state::validate,
                                     &router_state::authorize,    &router_state::dispatch};
  isolate_request(*this, fault_area::rpc, request.type->name(), [&] {
    auto next = static_cast<std::size_t>(request.resumes_at);
    while ((this->*stages.at(next))(request))
      ++next;
  });
}

bool router_state::refuse(const m::failure& why) {
  fail(why);
  return false;
}

// What this node's own HTTP and DNS clients ask, directly or through its caches, counts here, once.
// Other nodes' requests were counted by the link that they came on.
bool router_state::admit(routed_request& request) {
  const auto& type = *request.type;
  auto& message = request.message();
  if (const auto* splitter =
          type.is_split(message) ? needs_.handlers->find(answerer::lookup) : nullptr) {
    delegate(*splitter, std::move(request.content));
    return false;
  }
  bool counts = is_client();
  if (needs_.limits) {
    auto& context = type.mutable_context(message);
    counts = !context.rate_exempt() && !context.this_node() && current_sender().get() != ctrl();
    context.set_rate_exempt(true);
  }
  if (!counts || !type.is_rate_limited(message))
    return true;
  const auto at = now();
  if (needs_.calls && !needs_.calls->take(at)) {
    metrics_.exceeded.add();
    m::limit_reached<"rpc_rate">();
    return refuse(
        {m::errc::too_many_requests, "RPC rate limit exceeded", m::error_reason::rate_limited});
  }
  const auto admitted = needs_.limits ? needs_.limits->admit(type.name(), at) : m::result<void>();
  return admitted || refuse(admitted.error());
}

route router_state::route_of(routed_request& request) const {
  if (node_.leads == nullptr)
    return route::local;
  const auto& server = *node_.leads;
  const auto& type = *request.type;
  const auto& message = request.message();
  const auto& context = type.context(message);
  const auto* options = type.options(message);
  const auto& seen = server.seen();
  const bool outdated = (context.needs_current() || !server.leads()) && is_outdated(server);
  return choose_route(
      {.is_for_leader = type.is_for_the_leader(message),
       .reads_state = reads_state(type),
       .is_query = options != nullptr,
       .is_stale = options != nullptr && options->consistency() == m::STALE,
       .is_own_work = context.this_node(),
       .is_last_hop = context.to_leader(),
       .has_choice = context.needs_current(),
       .has_position = context.has_seen(),
       .is_repeatable = type.is.again == repeat::allowed,
       .has_caught_up = request.has_caught_up},
      {.leads = server.leads(),
       .knows_leader = server.leader_known(),
       .has_relay = outdated && !seen.relay().empty(),
       .is_outdated = outdated,
       .is_behind = server.is_behind(),
       .is_complete = server.is_complete(),
       .lacks_seen_write = (context.has_seen() &&
                            is_older(applied_position(server), position_of(context.seen()))) ||
                           (!context.this_node() && seen.relayed_index() > server.shown_index())});
}

bool router_state::choose(routed_request& request) {
  const auto& type = *request.type;
  auto& message = request.message();
  type.redirect(message, *this);
  auto& context = type.mutable_context(message);
  request.chosen = is_client() || is_elsewhere(context) ? route::forward : route_of(request);
  switch (request.chosen) {
    case route::not_leader: {
      const auto leader = node_.leads->leader();
      return refuse({m::errc::not_leader, leader ? *leader : ""});
    }
    case route::outdated:
      return refuse(outdated_failure());
    case route::incomplete:
      return refuse({m::errc::no_leader, "No cluster leader", m::error_reason::state_incomplete});
    case route::behind:
      return refuse(state_behind_failure(*node_.conditions));
    case route::forward:
      if (auto encodable = type.check_encodable(message); !encodable)
        return refuse(encodable.error());
      forward(travelling_request(type, std::move(request.content), hold_timeout()));
      return false;
    default:
      // Once a write has begun, no step of it may be refused as if it had not.
      context.set_needs_current(context.needs_current() && reads_state(type) &&
                                type.is.again == repeat::allowed &&
                                !type.is_for_the_leader(message));
      return true;
  }
}

bool router_state::authenticate(routed_request& request) {
  const auto& type = *request.type;
  if (node_.access)
    type.narrow_identity(request.message(), node_.datacenter);
  const auto secret = needs_.resolution.tokens && !request.has_caught_up
                          ? type.unresolved_token(request.message(), *this)
                          : std::string();
  if (!secret.empty())
    resolve_token(*this, needs_.resolution, needs_.primary_datacenter, secret,
                  [this, held = suspend(request, stage::choose)](bool resolved) {
                    // Otherwise it may be a local token that this server has not applied yet.
                    resolved ? resume(held) : catch_up(held);
                  });
  else if (request.chosen == route::catch_up)
    catch_up(suspend(request, stage::choose));
  else
    return true;
  return false;
}

bool router_state::validate(routed_request& request) {
  const auto& type = *request.type;
  if (!current_message_id().is_request() || !type.settles_slowly(request.message())) {
    request.outcome = type.settle(request.message(), settling_);
    return true;
  }
  auto here = settling_;
  here.random_number = random_seed;
  const auto held = suspend(request, stage::authorize);
  home().run_beside(
      [held, &type, here = std::move(here)] {
        auto& work = held->request;
        if (!completes(fault_area::rpc, type.name(),
                       [&] { work.outcome = type.settle(work.message(), here); }))
          work.outcome = internal_error();
      },
      [this, alive = keep_alive(), held] { resume(held); });
  return false;
}

bool router_state::authorize(routed_request& request) {
  const auto& type = *request.type;
  const auto& message = request.message();
  // A malformed request is refused as such, unless the reason is not for every caller to learn.
  if ((request.outcome && !type.is.authorizes_first) || !node_.access || type.is_public(message))
    return true;
  const auto who = node_.access->find(type.context(message));
  auto denial = who ? type.refuse_forbidden(message, {**who, *node_.access})
                    : request_type::outcome(who.error());
  if (denial && !request.has_caught_up) {  // the permission may not have been replicated yet
    catch_up(suspend(request, stage::choose));
    return false;
  }
  if (denial)
    request.outcome = std::move(denial);
  else
    type.on_authorized(request.message(), **who);
  return true;
}

bool router_state::dispatch(routed_request& request) {
  const auto& type = *request.type;
  if (auto& outcome = request.outcome) {
    if (!*outcome)
      return refuse(outcome->error());
    make_response_promise().deliver(m::to_actor_message(std::move(**outcome)));
    return false;
  }
  if (type.route(request.message(), *this))
    return false;
  const auto* handler = needs_.handlers->find(type.is.by);
  if (handler == nullptr)
    return refuse(type.without_handler());
  delegate(*handler, std::move(request.content));
  return false;
}

// -- waiting between stages ---------------------------------------------------------------

router_state::suspended router_state::suspend(routed_request& request, stage resumes_at) {
  request.resumes_at = resumes_at;
  const auto deadline = now() + request.type->timeout(request.message(), hold_timeout());
  return std::make_shared<suspended_request>(
      suspended_request{std::move(request), make_response_promise(), deadline});
}

// Rules respond to CAF's current message, so the request becomes that again.
void router_state::resume(const suspended& held) {
  if (std::exchange(held->is_over, true))
    return;
  home().post([this, alive = keep_alive(), held] {
    if (has_exited_)
      return;
    auto& request = held->request;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(held->deadline - now());
    request.type->mutable_context(request.message())
        .set_patience_ms(std::max<std::int64_t>(left.count(), 1));
    resume_request(held->response, [&] { run(request); });
  });
}

void router_state::catch_up(const suspended& held) {
  reroute_if_outdated(held);
  request(node_.raft_peer, caf::infinite, m::ReadIndexQuery{})
      .then(
          [this, held](const m::ReadIndexReply&) {
            held->request.has_caught_up = true;
            resume(held);
          },
          [held](const caf::error& why) {
            if (!std::exchange(held->is_over, true))
              held->response.deliver(why);
          });
}

// A server that has just been cut off would hold the request for all of rpc_hold_timeout.
void router_state::reroute_if_outdated(const std::weak_ptr<suspended_request>& waiting) {
  constexpr std::chrono::milliseconds interval{250};
  after(interval, [this, alive = keep_alive(), waiting] {
    const auto held = waiting.lock();
    if (!held || held->is_over || has_exited_)
      return;
    const auto now_chosen = route_of(held->request);
    if (now_chosen == route::outdated || now_chosen == route::not_leader ||
        (now_chosen == route::forward && reads_state(*held->request.type)))
      return resume(held);
    // It is not forwarded again, but its sender can find the current server.
    const auto& waits = held->request;
    held->is_over = waits.type->context(m::protobuf_in(waits.content)).to_leader() &&
                    lags_behind_leader(*node_.leads);
    if (held->is_over)
      return held->response.deliver(to_caf(outdated_failure()));
    reroute_if_outdated(waiting);
  });
}

}  // namespace troupe::actors::router
