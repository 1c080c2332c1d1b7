#include "actors/rpc/router/forwarded_request.hpp"

#include <caf/sec.hpp>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/condition_kinds.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/rpc/router/replica_wait.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/router/server_fault.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/telemetry/outcome_tracker.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::router {

using messages::errc;

namespace {

retry_schedule schedule_of(travelling_request& request, time_point now, nanoseconds hold) {
  if (const auto* options = request.options())
    return {now, hold, *options};
  return {now, hold};
}

// There is no answer, but word that none came.
bool is_unanswered(errc why) {
  switch (why) {
    case errc::no_leader:
    case errc::not_sent:
    case errc::overloaded:
    case errc::maybe_done:
    case errc::timed_out:
      return true;
    default:
      return false;
  }
}

// By request type, for all routers.
outcome_tracker& rpc_outcomes() {
  static outcome_tracker tracker;
  return tracker;
}

// Where the agent's epoch stands in the generation of a response.
constexpr unsigned epoch_shift = 32;

// Equal where indexes are comparable, since cluster IDs are random.
std::uint64_t history_in(const m::QueryMeta& meta) {
  return meta.cluster_id() + meta.generation();
}

}  // namespace

forwarded_request::forwarded_request(router_state& router, caf::strong_actor_ptr keep,
                                     travelling_request request, std::uint64_t ticket,
                                     caf::response_promise answer)
    : router_(router),
      keep_(std::move(keep)),
      request_(std::move(request)),
      ticket_(ticket),
      promise_(std::move(answer)),
      until_(router.now() + request_.patience()),
      schedule_(schedule_of(request_, router.now(),
                            router.own_node().migration->extend(router.hold_timeout()))),
      datacenter_(request_.context().datacenter()),
      search_(router.search_for(request_)),
      list_(router.lists().prepare(request_.type(), request_.message())) {
  if (const auto* options = request_.options(); options != nullptr && options->min_index() > 0)
    history_ = router.history_of(datacenter_);
  if (search_ == nullptr)
    return;
  epoch_ = router_.own_node().seen->epoch(datacenter_);
  auto& context = request_.context();
  if (const auto generation = context.seen().generation(); generation >> epoch_shift != epoch_)
    context.clear_seen();
  else if (epoch_ != 0)
    context.mutable_seen()->set_generation(static_cast<std::uint32_t>(generation));
}

// True: the indexes in the request belonged to a lost state, and were dropped.
bool forwarded_request::follow_epoch() {
  if (search_ == nullptr)
    return false;
  const auto epoch = router_.own_node().seen->epoch(datacenter_);
  if (std::exchange(epoch_, epoch) == epoch)
    return false;
  request_.context().clear_seen();
  refusal_.reset();
  drop_index();
  return true;
}

void forwarded_request::drop_index() {
  history_ = 0;
  probes_ = was_probed_ = false;
  auto* options = request_.options();
  if (options == nullptr)
    return;
  options->clear_min_index();
  if (options->has_follow())
    options->mutable_follow()->clear_reached();
}

void forwarded_request::send() {
  if (ended_)
    return;
  const auto now = router_.now();
  schedule_.on_sent(now);
  follow_epoch();
  auto next = router_.next_hop(request_, tried_);
  if (!next)
    return on_nobody(next.error());
  asked_ = std::move(*next);
  auto& context = request_.context();
  // A move or a lost connection may cancel the previous attempt after this one has arrived.
  if (context.ticket() != 0)
    context.set_ticket(new_query_ticket());
  context.set_to_leader(asked_->to_the_leader);
  context.set_patience_ms(
      std::chrono::ceil<std::chrono::milliseconds>(patience_passed_on(until_ - now)).count());
  if (auto* options = request_.options(); options != nullptr && options->min_index() > 0)
    options->set_wait_ms(probes_ || fetches_rows_ ? 1 : schedule_.wait_left(now).count());
  // A server must have read the base to send a delta from it.
  const bool has_base = !context.delta().base().empty();
  context.set_may_omit_rows(probes_ || (was_probed_ && !fetches_rows_ && !has_base));
  require_current_server();
  router_.send_away(*asked_, request_, shared_from_this());
}

void forwarded_request::require_current_server() {
  auto& context = request_.context();
  if (search_ == nullptr && request_.is_for_the_leader())
    return context.set_needs_current(request_.sender_has_choice() ||
                                     (!asked_->to_the_leader && !asked_->id.empty()));
  const bool takes_outdated = search_ != nullptr && search_->found_none();
  // Only a stale read can do with this server's own state while that is outdated.
  const auto* read = request_.options();
  const bool is_last_resort =
      asked_->id.empty() && (read == nullptr || read->consistency() == m::STALE);
  context.set_needs_current(search_ != nullptr ? !takes_outdated
                                               : router_.relays_read(request_) && !is_last_resort);
  if (!takes_outdated || !request_.may_be_repeated())
    return;
  if (context.ticket() == 0)
    context.set_ticket(new_query_ticket());
  if (!std::exchange(awaits_move_, true))
    search_->move_later(shared_from_this());
}

void forwarded_request::resume() {
  if (router_.now() >= until_)
    return end(outdated_failure());
  // The current server may be one that failed this request. Pause, since it may do so again.
  if (!tried_.empty() && !search_->found_none())
    return try_later(last_);
  send();
}

// The link responds to the cancellation at once, and on_answer() sends the query again.
void forwarded_request::move() {
  awaits_move_ = false;
  if (ended_ || !asked_ || request_.context().needs_current())
    return;
  is_moving_ = true;
  cancel_at_server();
}

void forwarded_request::on_answer(caf::message content) {
  if (!completes(fault_area::rpc, "a forwarded request", [&] { take_answer(std::move(content)); }))
    end(internal_error());
}

void forwarded_request::take_answer(caf::message content) {
  if (std::exchange(is_moving_, false)) {
    probes_ = history_ != 0;
    return resume();
  }
  if (!content.match_elements<caf::error>()) {
    if (request_.meta_of(content) != nullptr) {
      if (follow_epoch() && request_.may_be_repeated())
        return send();
      if (epoch_ != 0 && request_.meta_of(content)->cluster_id() != 0) {
        auto& own = request_.mutable_meta_of(content);
        own.set_generation(own.generation() | std::uint64_t{epoch_} << epoch_shift);
      }
    }
    const auto* meta = request_.meta_of(content);
    if (meta != nullptr)
      router_.note_history(datacenter_, history_in(*meta));
    if (meta != nullptr && must_resend(*meta))
      return send();
    return meta != nullptr && list_.takes_delta && !ended_ ? on_list(std::move(content))
                                                           : end(std::move(content));
  }
  const auto by = asked_ ? asked_->id : std::string();
  const auto& why = content.get_as<caf::error>(0);
  // The link was closed, or had exited, before it took the request.
  if (!by.empty() &&
      (why == caf::sec::unexpected_message || why == caf::sec::request_receiver_down))
    return on_refused(by, {errc::not_sent, "the server has left"});
  on_refused(by, from_caf(why));
}

void forwarded_request::on_list(caf::message response) {
  asked_.reset();
  router_.lists().receive(request_.type(), m::protobuf_in(request_.content()),
                          std::exchange(list_, {}), std::move(response),
                          [this, alive = shared_from_this()](std::optional<caf::message> complete) {
                            if (complete)
                              return end(*std::move(complete));
                            if (router_.has_exited())
                              return;
                            router_.metrics().refetched.add();
                            request_.context().clear_delta();
                            fetches_rows_ = true;
                            send();
                          });
}

// In another history the query's index means nothing: it gets the whole current state at once.
bool forwarded_request::must_resend(const m::QueryMeta& response) {
  const bool was_probe = std::exchange(probes_, false);
  if (history_ == 0)
    return false;
  const auto& options = *request_.options();
  if (history_in(response) == history_) {
    was_probed_ = was_probed_ || was_probe;
    fetches_rows_ = !was_probe && response.rows_omitted();
    return response.rows_omitted() || (was_probe && response.index() <= options.min_index());
  }
  drop_index();
  return true;
}

void forwarded_request::cancel_at_server() {
  m::CancelQuery forget;
  forget.set_ticket(request_.context().ticket());
  if (asked_)
    router_.send(asked_->router, forget);
}

void forwarded_request::cancel() {
  cancel_at_server();
  end(cancelled());
}

void forwarded_request::end(caf::message answer) {
  if (std::exchange(ended_, true))
    return;
  if (rpc_outcomes().has_failures() && !answer.match_elements<caf::error>())
    rpc_outcomes().on_success(request_.type().name(), router_.now());
  router_.ended(ticket_);
  deliver_when_replicated(router_, request_.content(), std::move(answer), promise_, until_);
}

void forwarded_request::end(const messages::failure& why) {
  // Other datacenters have their own problem kind, and a caller may misspell one.
  if (!ended_ && is_unanswered(why.code) && !router_.asks_other_datacenter(request_))
    rpc_outcomes().on_failure(request_.type().name(),
                              {.kind = condition_kinds::rpc,
                               .title = "Requests from {node} to the servers keep failing",
                               .cause = m::text_of(why),
                               .caused_by = server_outages()},
                              router_.now());
  end(caf::make_message(to_caf(why)));
}

// Whether there may be another answer to the same request.
bool forwarded_request::may_be_repeated(errc why) const {
  switch (why) {
    case errc::not_leader:
    case errc::no_leader:
    case errc::not_sent:
    case errc::overloaded:
      return true;
    case errc::unknown_request:  // another server may be newer; who leads stays the same
      return !asked_ || !asked_->to_the_leader;
    case errc::maybe_done:
    case errc::timed_out:  // it is behind the others and did not catch up
      return request_.may_be_repeated();
    default:
      return false;
  }
}

// The router's own requests are parts of one that fails over.
bool forwarded_request::waits_out_stalls() const {
  return promise_.source() != keep_ &&
         !request_.type().has_fallback(m::protobuf_in(request_.content()));
}

void forwarded_request::on_nobody(const messages::failure& why) {
  probes_ = history_ != 0;
  if (why.code == errc::no_leader)
    return router_.servers().may_find_one_soon() ? try_later(why) : end(why);
  if (!tried_.empty() && last_.code == errc::unknown_request)
    return end(last_);  // an older datacenter is no outage
  // Of another datacenter. If all that live were tried, word of the last one says more. Whoever
  // passed it on to this node need not try others: they would find the same.
  auto told = why;
  if (!tried_.empty())
    told.detail = messages::text_of(last_);
  const bool waits = (was_taken_ && schedule_.waits()) || (met_stall_ && waits_out_stalls());
  return waits ? try_later(told) : end(told);
}

void forwarded_request::on_refused(const std::string& by, messages::failure why) {
  if (ended_)
    return;
  probes_ = history_ != 0;
  if (is_link_failure(why)) {
    met_stall_ =
        met_stall_ || why.reason == m::error_reason::server_silent || why.code == errc::maybe_done;
    if (!router_.asks_other_datacenter(request_))
      router_.servers().set_avoided(by, true, router_.now());
  }
  if (router_.relays_read(request_) && !by.empty() && may_be_repeated(why.code)) {
    tried_.push_back(by);
    return send();
  }
  if (why.reason == m::error_reason::state_outdated && search_ != nullptr &&
      request_.context().needs_current()) {
    asked_.reset();
    return search_->hold(shared_from_this());
  }
  if (why.reason == m::error_reason::other_cluster || why.reason == m::error_reason::state_behind)
    refusal_ = why;
  if (is_unanswered(why.code))
    router_.metrics().failed.add();
  if (why.code == errc::not_leader && router_.servers().learned_leader(why.detail))
    return send();
  if (why.code != errc::not_leader && is_server_fault(why)) {
    router_.servers().failed(by);
    if (router_.asks_other_datacenter(request_))
      router_.servers().set_avoided(by, true, router_.now());
  }
  // A follower of 0.12.0 refuses a renewal so. It relays one that is not marked as the leader's.
  if (why.code == errc::no_leader && asked_ && asked_->to_the_leader)
    router_.servers().learned_leader({});
  // Users of the request cache have a fallback for old servers, and must not wait to learn of one.
  const auto* options = request_.options();
  const bool is_for_cache = options != nullptr && options->cache().use();
  if (!may_be_repeated(why.code) ||
      (why.code == errc::unknown_request &&
       (is_for_cache || why.reason == m::error_reason::servers_not_upgraded)))
    return end(why);
  was_taken_ = was_taken_ || why.code == errc::maybe_done;
  if (router_.asks_other_datacenter(request_) && why.code != errc::no_leader) {
    tried_.push_back(by);
    last_ = std::move(why);
    return send();
  }
  if (why.code == errc::not_leader)
    why = router_.servers().nobody_known();
  try_later(why);
}

void forwarded_request::try_later(const messages::failure& why) {
  asked_.reset();
  tried_.clear();
  met_stall_ = false;
  const auto now = router_.now();
  if (const auto* own = router_.own_node().leads; own != nullptr && search_ == nullptr &&
                                                  request_.is_for_the_leader() &&
                                                  request_.sender_has_choice()) {
    if (is_outdated(*own))
      return end(outdated_failure());
    // It hears the leader, but cannot reach it. Another server may.
    if (is_link_failure(why) &&
        now - (until_ - request_.patience()) >= m::limits::link_dial_timeout)
      return end(router_.servers().nobody_known());
  }
  const bool waited = why.code == errc::no_leader;
  const auto pause =
      schedule_.on_failed(now, waited ? retry_schedule::since::sent : retry_schedule::since::now);
  if (!pause || now + *pause >= until_) {
    messages::limit_reached<"rpc_hold_timeout">();
    return end(refusal_ && why.code == errc::not_sent ? *refusal_ : why);
  }
  router_.after(router_.drawn(*pause), [self = shared_from_this()] { self->send(); });
}

}  // namespace troupe::actors::router
