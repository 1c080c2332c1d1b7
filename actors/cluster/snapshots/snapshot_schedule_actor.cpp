#include "actors/cluster/snapshots/snapshot_schedule_actor.hpp"

#include <chrono>
#include <utility>

#include "actors/cluster_view/server_facts.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/system/nameless_file.hpp"
#include "actors/telemetry/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/archive/archive.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::snapshots {

namespace {

class snapshot_schedule_state : public actor_state<background_actor> {
 public:
  static constexpr const char* name = "snapshot_schedule";

  using actor_state::actor_state;

  background_actor::behavior_type start(snapshot_schedule_settings settings) {
    settings_ = std::move(settings);
    make_metrics();
    node_.facts->snapshot_interval_ns = settings_.schedule.interval.count();
    runner_ = std::make_unique<schedule_runner>(
        settings_.schedule,
        schedule_host{.now = [this] { return now(); },
                      .is_stopping = [this] { return settings_.end->was_rung(); },
                      .report = [this](schedule_event event,
                                       const std::string& text) { on_event(event, text); }});
    runner_->survey(node_.datacenter);  // followers show the metrics, too
    publish();
    self_->on_leadership([this] { on_leadership(); });
    return no_messages();
  }

 private:
  void on_leadership() {
    if (self_->leads())
      wait_for_next();
  }

  void on_tick() {
    constexpr std::chrono::minutes read_index_timeout{1};
    if (!self_->leads() || is_confirming_)
      return;
    if (!runner_->is_due(node_.datacenter))
      return wait_for_next();
    // The state must hold every committed write, and this server must still lead.
    is_confirming_ = true;
    self_->request(node_.raft_peer, read_index_timeout, m::ReadIndexQuery{})
        .then(
            [this](const m::ReadIndexReply&) {
              is_confirming_ = false;
              runner_->save(node_.datacenter, [this](int file) { return write_state(file); });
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
        node_.facts->last_snapshot_failure = 0;
        publish();
        node_.conditions->clear(condition_kinds::task, "retention");  // it is tried next
        return log::info("snapshots: saved and verified {}", text);
      case schedule_event::save_failed:
        failed_->add();
        node_.facts->last_snapshot_failure = now().unix_s;
        return log::error("snapshots: scheduled snapshot failed: {}", text);
      case schedule_event::retention_failed:
        retention_failed_->add();
        node_.conditions->raise({.kind = condition_kinds::task,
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
    tick_.fire_within(runner_->next_wait());
  }

  m::result<void> write_state(int file) const {
    const auto state = storage::read_transaction::open(*node_.state);
    if (!state)
      return state.error();
    const auto made = storage::write_archive(
        *state, file, node_.unix_now_ns(), [this, file] { return may_go_on(file); },
        node_.datacenter);
    return made ? m::result<void>() : made.error();
  }

  m::result<void> may_go_on(int file) const {
    if (settings_.end->was_rung())
      return m::failure{m::errc::unavailable, "the agent is shutting down"};
    return check_space(file);
  }

  schedule_time now() const {
    const std::chrono::nanoseconds wall{node_.unix_now_ns()};
    return {self_->now().time_since_epoch(),
            std::chrono::floor<std::chrono::seconds>(wall).count()};
  }

  void make_metrics() {
    auto& all = *node_.metrics;
    last_good_ = &all.gauge({"snapshots.last_good"},
                            "Unix time of the latest scheduled snapshot known to this server.");
    future_dated_ = &all.gauge({"snapshots.future_dated"},
                               "Snapshots in the store that are dated in the future.");
    failed_ = &all.counter({"snapshots.failed"}, "Scheduled snapshots that failed.");
    retention_failed_ =
        &all.counter({"snapshots.retention_failed"}, "Failures to list or delete old snapshots.");
  }

  void publish() {
    node_.facts->last_snapshot = runner_->core().last_good_unix_s();
    last_good_->set(static_cast<double>(runner_->core().last_good_unix_s()));
    future_dated_->set(static_cast<double>(runner_->core().future_dated()));
  }

  snapshot_schedule_settings settings_;
  std::unique_ptr<schedule_runner> runner_;
  bool is_confirming_ = false;
  gauge_metric* last_good_ = nullptr;
  gauge_metric* future_dated_ = nullptr;
  counter_metric* failed_ = nullptr;
  counter_metric* retention_failed_ = nullptr;
  timer tick_{*self_, [this] { on_tick(); }};
};

}  // namespace

void start_schedule(const node_context& node, snapshot_schedule_settings settings) {
  node.own(spawn_state<snapshot_schedule_state, caf::detached>(node, std::move(settings)));
}

}  // namespace troupe::actors::snapshots
