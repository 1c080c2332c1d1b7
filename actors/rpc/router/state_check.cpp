#include "actors/rpc/router/state_check.hpp"

#include "actors/runtime/conditions.hpp"
#include "actors/runtime/seen_state.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors::router {

namespace {

bool reads_state(const request_type& type) {
  return type.is.by == answerer::kv_shard || type.is.by == answerer::catalog ||
         type.is.by == answerer::state_reader;
}

m::result<state_verdict> check_read(const leadership& server, const request_type& type,
                                    request_type::message& request) {
  const auto& context = type.context(request);
  const bool is_complete = server.is_complete();
  const bool is_too_old =
      !is_complete ||
      (context.has_seen() && is_older(applied_position(server), position_of(context.seen()))) ||
      (!context.this_node() && process_seen_state().relayed_index() > server.shown_index());
  const bool lags = lags_behind_leader(server);
  if (!is_too_old && !lags && !server.is_behind())
    return state_verdict::serve;
  const auto* options = type.mutable_options(request);
  const bool is_stale = options != nullptr && options->consistency() == m::STALE;
  if (is_stale && !is_too_old && !lags)
    return state_verdict::serve;
  if (is_stale && is_too_old && context.has_seen() && !server.leader_known() && !lags) {
    if (!is_complete)
      return m::failure{m::errc::no_leader, "No cluster leader", m::error_reason::state_incomplete};
    raise_condition({"state_behind",
                     {},
                     "A server without a leader lacks a write that agents have seen",
                     {},
                     false},
                    std::chrono::seconds{10});
    return m::failure{m::errc::no_leader,
                      "No cluster leader: the remaining servers lack a write that this agent has "
                      "seen, which may have revoked access; restore the quorum, or accept their "
                      "state with `troupe operator cluster forget`",
                      m::error_reason::state_behind};
  }
  // This server's own actors wait instead: they follow its state.
  const bool may_forward = options != nullptr && !context.this_node() && !context.to_leader();
  if (may_forward && (server.is_behind() || lags))
    return state_verdict::forward;
  // The read gate would hold it too, but only after the old state has authorized it.
  return is_too_old && (is_complete || !context.this_node()) ? state_verdict::catch_up
                                                             : state_verdict::serve;
}

}  // namespace

m::result<state_verdict> check_state(const leadership& server, const request_type& type,
                                     request_type::message& request) {
  auto& context = type.mutable_context(request);
  if (context.needs_current()) {
    if (is_outdated(server) && !(server.leads() && type.is_for_the_leader(request)))
      return outdated_failure();
    // Once a write has begun, no step of it may be refused as if it had not.
    context.set_needs_current(type.is_for_the_leader(request)
                                  ? !server.leads() && !context.to_leader()
                                  : reads_state(type) && type.is.again == repeat::allowed);
  }
  return reads_state(type) ? check_read(server, type, request) : state_verdict::serve;
}

}  // namespace troupe::actors::router
