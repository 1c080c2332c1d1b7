#include "actors/rpc/admission/admission_queue.hpp"

#include <array>
#include <string_view>
#include <utility>

#include "actors/rpc/admission/heaviest_callers.hpp"
#include "actors/rpc/rate_limit.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/side_threads.hpp"
#include "actors/telemetry/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors::admission {

namespace {

// While any request waits: for expiry, and for workers that another queue had kept busy.
constexpr auto poll_interval = 20ms;

thread_local int backlogged_readers = 0;
std::atomic<std::size_t> all_queued_bytes{0};

gauge_metric& waiting_requests() {
  static auto& metric = process_metrics().gauge(
      {"admission.waiting"}, "Requests that wait because this agent is at its capacity.");
  return metric;
}

counter_metric& shed_requests() {
  static auto& metric = process_metrics().counter(
      {"admission.shed"}, "Requests refused with 429 or 503 because this agent was overloaded.");
  return metric;
}

struct cause_report {
  std::string_view text;
  rate_limit warnings{1.0 / 60, 1};
};

cause_report& report_of(shed_cause cause) {
  static_assert(admission_in_flight_bytes_max >> 20U == 4 && admission_held_bytes_max >> 20U == 32);
  // In the order of shed_cause.
  static std::array<cause_report, 7> reports{{
      {"requests arrive faster than they complete"},
      {"the bodies of queued requests are at their memory limit"},
      {"request bodies in flight are at their limit of at most 4 MiB for each I/O thread; the "
       "leader may be slow or absent"},
      {"requests that wait for a response are at their limit of 32 MiB for each I/O thread"},
      {"reads wait too long for a thread"},
      {"too many requests wait for the connection to a server"},
      {"too many responses wait for the connection to an agent"},
  }};
  return reports.at(static_cast<std::size_t>(cause));
}

}  // namespace

messages::failure shed_failure(request_class kind) {
  return {kind == request_class::write ? messages::errc::unavailable
                                       : messages::errc::too_many_requests,
          "the agent or its server is overloaded and did not run the request, try again later",
          messages::error_reason::overloaded};
}

messages::failure shed_failure(request_class kind, shed_cause cause) {
  auto why = shed_failure(kind);
  why.detail.append(": ").append(report_of(cause).text);
  return why;
}

void report_shed(shed_cause cause) {
  shed_requests().add();
  if (static log_limit once_a_second; once_a_second.may_tell())
    process_conditions().raise({.kind = condition_kinds::shedding,
                                .title = "The agent on {node} sheds requests",
                                .cause = std::string(report_of(cause).text)},
                               std::chrono::seconds{10});
  if (auto& report = report_of(cause); report.warnings.take(steady_now()))
    log::warn("admission: shedding requests: {}", report.text);
}

void count_backlogged_reader(bool is_backlogged) {
  backlogged_readers += is_backlogged ? 1 : -1;
}

admission_queue::admission_queue(io_thread& home) : home_(&home), core_(all_queued_bytes) {}

admission_queue::~admission_queue() {
  waiting_requests().add(-static_cast<double>(undecided_.size()));
  publish_callers(this, {});
}

void admission_queue::enter(request_key key, const arrival& request, decision_handler decided) {
  if (!std::exchange(is_second_due_, true)) {
    (void)waiting_requests();  // both series exist before the first overload
    (void)shed_requests();
    call_after(1s, &admission_queue::on_second);
  }
  core_.set_reads_backlogged(backlogged_readers > 0);
  const auto outcome = core_.enter(key, request, side_threads::are_busy(), steady_now());
  if (outcome == verdict::run)
    return decided(std::nullopt);
  if (outcome == verdict::shed) {
    report_shed(shed_cause::queued_bytes);
    return decided(shed_cause::queued_bytes);
  }
  undecided_[key] = std::move(decided);
  waiting_requests().add(1);
  schedule_turn();
  if (!std::exchange(is_poll_due_, true))
    call_after(poll_interval, &admission_queue::on_poll);
}

void admission_queue::leave(request_key key, std::size_t response_bytes, bool has_failed) {
  core_.leave(key, response_bytes, has_failed);
  on_left(key);
}

void admission_queue::abandon(request_key key, std::uint64_t ticket) {
  core_.abandon(key, ticket);
  on_left(key);
}

void admission_queue::end_abandoned(std::uint64_t ticket) {
  core_.end_abandoned(ticket);
  schedule_turn();
}

void admission_queue::on_left(request_key key) {
  if (undecided_.empty())
    return;
  waiting_requests().add(-static_cast<double>(undecided_.erase(key)));
  schedule_turn();
}

void admission_queue::decide(request_key key, std::optional<shed_cause> shed) {
  const auto waiting = undecided_.extract(key);
  if (!waiting)  // it left because of an earlier decision
    return;
  waiting_requests().add(-1);
  if (shed)
    report_shed(*shed);
  waiting.mapped()(shed);
}

// Behind all that the thread has ready, so Raft, gossip and priority requests run in between.
void admission_queue::schedule_turn() {
  core_.set_reads_backlogged(backlogged_readers > 0);
  if (is_turn_due_ || !core_.has_work(side_threads::are_busy()))
    return;
  is_turn_due_ = true;
  home_->post([weak = weak_from_this()] {
    if (const auto self = weak.lock())
      self->on_turn();
  });
}

void admission_queue::on_turn() {
  core_.begin_turn();
  while (const auto key = core_.next(side_threads::are_busy()))
    decide(*key, std::nullopt);
  is_turn_due_ = false;
  schedule_turn();
}

void admission_queue::on_poll() {
  const auto now = steady_now();
  core_.release_held(side_threads::are_busy(), now);
  for (const auto& [key, cause] : core_.take_expired(now))
    decide(key, cause);
  schedule_turn();
  is_poll_due_ = core_.waiting() > 0;
  if (is_poll_due_)
    call_after(poll_interval, &admission_queue::on_poll);
}

void admission_queue::on_second() {
  publish_callers(this, core_.end_second(listed_callers));
  is_second_due_ = !core_.is_idle();
  if (is_second_due_)
    call_after(1s, &admission_queue::on_second);
}

void admission_queue::call_after(std::chrono::nanoseconds delay,
                                 void (admission_queue::*handler)()) {
  home_->post_after(delay, [weak = weak_from_this(), handler] {
    if (const auto self = weak.lock())
      (*self.*handler)();
  });
}

}  // namespace troupe::actors::admission
