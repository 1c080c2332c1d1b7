#include "actors/external_check/checker_actor.hpp"

#include <algorithm>
#include <cstdlib>
#include <unordered_map>
#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/send.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/external_check/condition_kinds.hpp"
#include "actors/external_check/external_definition.hpp"
#include "actors/external_check/requests.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/limits/external_checks.hpp"

namespace troupe::actors::external {

namespace {

constexpr std::chrono::milliseconds heartbeat_interval{500};
constexpr std::chrono::milliseconds report_spacing{100};
constexpr std::chrono::milliseconds report_timeout{4000};
constexpr std::chrono::microseconds first_run_spacing{500};

class checker_state : public actor_state<check_listener> {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr const char* name = "external_checker";

  using actor_state::actor_state;
  ~checker_state() { stop_all(); }
  checker_state(const checker_state&) = delete;
  checker_state& operator=(const checker_state&) = delete;

  check_listener::behavior_type start(checker_settings settings) {
    settings_ = std::move(settings);
    report_at(now());
    return {
        [this](const m::CheckUpdate& update) { on_update(update); },
    };
  }

 private:
  struct running_check {
    health_prober_actor prober;
    m::ExternalResult result;            // without a status: there is none yet
    time_point due = time_point::max();  // when the leader gets it
    std::uint64_t sent_in = 0;           // the sequence number of that report
  };

  void on_update(const m::CheckUpdate& update) {
    const auto found = checks_.find(std::strtoull(update.check_id().c_str(), nullptr, 10));
    if (found == checks_.end() ||
        self_->current_sender() != caf::actor_cast<caf::strong_actor_ptr>(found->second.prober))
      return;
    auto& check = found->second;
    const bool is_urgent =
        check.result.status() != update.status() || check.result.not_run() != update.not_run();
    check.result.set_not_run(update.not_run());
    check.result.set_status(update.status());
    if (!settings_.discards_output || update.not_run())
      check.result.set_output(update.output());
    else
      check.result.clear_output();
    check.due = std::min(check.due, is_urgent ? now() : now() + settings_.output_interval);
    if (is_urgent)
      report_at(sent_ + report_spacing);
  }

  void on_tick() {
    if (!is_reporting_ && now() >= next_report_)
      send_report();
    report_at(next_report_);
  }

  void report_at(time_point due) {
    next_report_ = std::min(next_report_, due);
    if (!is_reporting_)
      tick_.fire_by(next_report_);
  }

  void send_report() {
    sent_ = now();
    next_report_ = sent_ + heartbeat_interval;
    auto report = as_this_node<m::CheckerReport>();
    report.mutable_context()->set_patience_ms(report_timeout.count());
    report.set_checker(node_.name);
    report.set_sequence(++sequence_);
    report.mutable_allowed_cidrs()->Assign(settings_.allowed_cidrs.begin(),
                                           settings_.allowed_cidrs.end());
    std::size_t bytes = 0;
    for (auto& [key, check] : checks_) {
      report.add_running(key);
      if (check.due > sent_)
        continue;
      if (bytes >= m::limits::external_batch_bytes) {
        next_report_ = sent_;
        continue;
      }
      auto& result = *report.add_results() = check.result;
      // A leader before 0.13.0 takes it for a result, and would deregister a critical service.
      if (result.not_run())
        result.set_status("warning");
      bytes += result.ByteSizeLong();
      check.due = time_point::max();
      check.sent_in = sequence_;
    }
    is_reporting_ = true;
    self_->request(node_.waiting_router, caf::infinite, std::move(report))
        .then([this](m::CheckerOrders& orders) { follow(orders); },
              [this](const caf::error& why) { on_failure(why); });
  }

  void follow(m::CheckerOrders& orders) {
    if (std::exchange(failure_, std::nullopt))
      log::info("external checks: reporting to the leader again");
    for (const auto key : orders.stop()) {
      if (const auto stopped = checks_.extract(key))
        stop(stopped.mapped());
    }
    for (const auto key : orders.report()) {
      if (const auto found = checks_.find(key);
          found != checks_.end() && !found->second.result.status().empty())
        found->second.due = sent_;
    }
    int position = 0;
    for (auto& [key, definition] : *orders.mutable_start())
      start_check(key, std::move(definition), first_run_spacing * position++);
    is_reporting_ = false;
    report_at(position > 0 ? sent_ + report_spacing : next_report_);
  }

  // In an outage the checks go on, so that a new leader has their results at once.
  void on_failure(const caf::error& why) {
    const auto code = from_caf(why).code;
    if (std::exchange(failure_, code) != code)
      log::warn("external checks: failed to report to the leader, will retry: {}", text_of(why));
    if (code == m::errc::forbidden || code == m::errc::conflict) {
      stop_all();
      node_.conditions->raise({.kind = condition_kinds::external_checker,
                               .subject = {},
                               .title = "The leader refuses this agent as an external checker",
                               .cause = text_of(why)},
                              report_timeout);
    }
    for (auto& [key, check] : checks_) {
      if (check.sent_in == sequence_)
        check.due = sent_;
    }
    is_reporting_ = false;
    next_report_ = sent_ + heartbeat_interval;
    report_at(next_report_);
  }

  void start_check(std::uint64_t key, m::CheckDefinition definition,
                   std::chrono::nanoseconds first_run) {
    if (checks_.contains(key))
      return;
    auto& check = checks_[key];
    check.result.set_key(key);
    definition.set_id(std::to_string(key));
    const auto prober =
        is_network_check(definition)
            ? settings_.start_prober(definition, first_run, caf::actor_cast<check_listener>(self_))
            : m::failure{m::errc::failed, "only HTTP, TCP and gRPC checks run for external nodes"};
    if (prober) {
      check.prober = *prober;
      return;
    }
    check.result.set_status("critical");
    check.result.set_not_run(true);
    check.result.set_output(prober.error().detail);
    check.due = sent_;
  }

  static void stop(const running_check& check) {
    if (check.prober)
      caf::anon_send_exit(check.prober, caf::exit_reason::user_shutdown);
  }

  void stop_all() {
    for (const auto& [key, check] : std::exchange(checks_, {}))
      stop(check);
  }

  checker_settings settings_;
  std::unordered_map<std::uint64_t, running_check> checks_;
  std::uint64_t sequence_ =
      static_cast<std::uint64_t>(node_.unix_now_ns());  // rises across restarts
  bool is_reporting_ = false;
  std::optional<m::errc> failure_;  // of the last report
  time_point sent_;
  time_point next_report_ = time_point::max();
  timer tick_{*self_, [this] { on_tick(); }};
};

}  // namespace

void start_checker(const node_context& node, checker_settings settings) {
  node.own(spawn_state<checker_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::external
