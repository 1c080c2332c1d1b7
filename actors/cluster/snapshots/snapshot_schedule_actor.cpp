#include "actors/cluster/snapshots/snapshot_schedule_actor.hpp"

#include <chrono>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/cluster_view/server_facts.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/next_tick.hpp"
#include "actors/runtime/spawn_metered.hpp"
#include "actors/system/nameless_file.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "storage/archive/archive.hpp"

namespace troupe::actors::snapshots {

namespace {

class snapshot_schedule_state {
 public:
  using pointer = snapshot_schedule_actor::stateful_pointer<snapshot_schedule_state>;
  static constexpr const char* name = "snapshot_schedule";

  explicit snapshot_schedule_state(pointer self) : self_(self) {}

  snapshot_schedule_actor::behavior_type start(snapshot_schedule_needs needs) {
    needs_ = std::move(needs);
    make_metrics();
    process_facts().snapshot_interval_ns = needs_.schedule.interval.count();
    runner_ = std::make_unique<schedule_runner>(
        needs_.schedule,
        schedule_host{.now = [this] { return now(); },
                      .is_stopping = [this] { return needs_.end->was_rung(); },
                      .report = [this](schedule_event event,
                                       const std::string& text) { on_event(event, text); }});
    runner_->survey(needs_.datacenter);  // followers show the metrics, too
    publish();
    self_->send(needs_.raft_peer, m::SubscribeToLeadership{});
    return {
        // From the raft_peer.
        [this](const m::LeadershipChanged& change) { on_leadership(change.is_leader()); },
        // From itself.
        [this](const m::ScheduleTick&) { on_tick(); },
    };
  }

 private:
  void on_leadership(bool leads) {
    leads_ = leads;
    if (leads)
      wait_for_next();
  }

  void on_tick() {
    constexpr std::chrono::minutes read_index_timeout{1};
    tick_.came(self_->clock().now());
    if (!leads_ || is_confirming_)
      return;
    if (!runner_->is_due(needs_.datacenter))
      return wait_for_next();
    // The state must hold every committed write, and this server must still lead.
    is_confirming_ = true;
    self_->request(needs_.raft_peer, read_index_timeout, m::ReadIndexQuery{})
        .then(
            [this](const m::ReadIndexReply&) {
              is_confirming_ = false;
              runner_->save(needs_.datacenter, [this](int file) { return write_state(file); });
              wait_for_next();
            },
            [this](const caf::error& why) {
              is_confirming_ = false;
              runner_->fail(text_of(why));
              wait_for_next();
            });
  }

  void on_event(schedule_event event, const std::string& text) {
    switch (event) {
      case schedule_event::saved:
        process_facts().last_snapshot_failure = 0;
        publish();
        clear_condition("task", "retention");  // it is tried next
        return log::info("snapshots: saved and verified {}", text);
      case schedule_event::save_failed:
        failed_->add();
        process_facts().last_snapshot_failure = now().unix_s;
        return log::error("snapshots: scheduled snapshot failed: {}", text);
      case schedule_event::retention_failed:
        retention_failed_->add();
        raise_condition({.kind = "task",
                         .subject = "retention",
                         .title = "Server {node} cannot delete old backups",
                         .cause = std::string(text)},
                        std::chrono::hours{1});
        return log::warn("snapshots: {}", text);
      case schedule_event::warning:
        return log::warn("snapshots: {}", text);
    }
  }

  void wait_for_next() {
    publish();
    tick_.send_at(self_, self_->clock().now() + runner_->next_wait());
  }

  m::result<void> write_state(int file) const {
    const auto state = storage::read_transaction::open(needs_.machine->state());
    if (!state)
      return state.error();
    const auto made = storage::write_archive(
        *state, file, needs_.unix_now_ns(), [this, file] { return may_go_on(file); },
        needs_.datacenter);
    return made ? m::result<void>() : made.error();
  }

  m::result<void> may_go_on(int file) const {
    if (needs_.end->was_rung())
      return m::failure{m::errc::unavailable, "the agent is shutting down"};
    return check_space(file);
  }

  schedule_time now() const {
    const std::chrono::nanoseconds wall{needs_.unix_now_ns()};
    return {self_->clock().now().time_since_epoch(),
            std::chrono::floor<std::chrono::seconds>(wall).count()};
  }

  void make_metrics() {
    auto& all = *needs_.metrics;
    last_good_ = &all.gauge({"snapshots.last_good"},
                            "Unix time of the latest scheduled snapshot known to this server.");
    future_dated_ = &all.gauge({"snapshots.future_dated"},
                               "Snapshots in the store that are dated in the future.");
    failed_ = &all.counter({"snapshots.failed"}, "Scheduled snapshots that failed.");
    retention_failed_ =
        &all.counter({"snapshots.retention_failed"}, "Failures to list or delete old snapshots.");
  }

  void publish() {
    process_facts().last_snapshot = runner_->core().last_good_unix_s();
    last_good_->set(static_cast<double>(runner_->core().last_good_unix_s()));
    future_dated_->set(static_cast<double>(runner_->core().future_dated()));
  }

  pointer self_;
  snapshot_schedule_needs needs_;
  std::unique_ptr<schedule_runner> runner_;
  bool leads_ = false;
  bool is_confirming_ = false;
  gauge_metric* last_good_ = nullptr;
  gauge_metric* future_dated_ = nullptr;
  counter_metric* failed_ = nullptr;
  counter_metric* retention_failed_ = nullptr;
  next_tick<m::ScheduleTick> tick_;
};

}  // namespace

snapshot_schedule_actor spawn_snapshot_schedule(caf::actor_system& system,
                                                snapshot_schedule_needs needs) {
  return spawn_metered<caf::detached>(
      system, [needs = std::move(needs)](snapshot_schedule_state::pointer self) mutable {
        return self->state.start(std::move(needs));
      });
}

}  // namespace troupe::actors::snapshots
