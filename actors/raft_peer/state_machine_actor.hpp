// The only writer of the replicated state: applies committed entries, one transaction a message,
// and tells subscribers what each batch touched. Has snapshots taken and disk space reclaimed when
// they are due. Runs on a thread of its own because it waits for the disk. Decides nothing.
//
// An entry that cannot be applied ends the process: skipped, it would make this server differ.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <caf/actor.hpp>
#include <caf/typed_response_promise.hpp>

#include "actors/cluster_view/key_watchers.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/raft_peer/awaited_results.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/raft_peer/snapshot_rules.hpp"
#include "actors/raft_peer/snapshot_taker_actor.hpp"
#include "actors/raft_peer/space_keeper.hpp"
#include "actors/raft_peer/state_checks.hpp"
#include "actors/raft_peer/timeline_lines.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::raft {

struct state_machine_settings {
  std::shared_ptr<storage::state_machine> machine;
  log_writer_actor log_writer;
  std::shared_ptr<const current_snapshot_rules> rules;
  std::shared_ptr<awaited_results> awaited;
  std::function<void()> access_changed = {};  // policies, roles or tokens are others now
  timeline_lines lines = timeline_lines();
  std::shared_ptr<state_checks> checks = std::make_shared<state_checks>();
  std::optional<space_keeper::dependencies> volume = {};  // unset: only entries are counted
};

struct state_machine_state : actor_state<installing_state_machine_actor> {
  using actor_state::actor_state;
  ~state_machine_state() { settings_.checks->is_cancelled = true; }

  installing_state_machine_actor::behavior_type start(state_machine_settings settings);

  static inline const char* name = "state_machine";

 private:
  using snapshot_promise = caf::typed_response_promise<m::SnapshotTaken>;

  struct subscriber {
    caf::actor actor;
    m::SubscribeToChanges wanted;
  };

  caf::result<m::Applied> on_apply(m::ApplyEntries& request);
  void on_subscribe(const m::SubscribeToChanges& request);
  caf::result<m::SnapshotTaken> on_take_snapshot(const m::TakeSnapshot& request);

  caf::result<m::SnapshotInstalled> on_install(const m::InstallReceived& request);
  m::SnapshotInstalled restore(const storage::snapshot_file& adopted);

  void answer_writers(std::vector<m::CommandResult>& results);
  void publish(const storage::change_set& changes);
  void expose_to_readers(const storage::change_set& changes) const;
  void log_timeline(const storage::change_set& changes);
  void on_state_check(const m::StateCheck& check);
  void snapshot_if_due();
  void take_snapshot(const m::TakeSnapshot& request = {}, snapshot_promise promise = {});
  void on_snapshot_failed(const caf::error& why);
  caf::result<m::SpaceReviewed> on_await_space(const m::AwaitSpace& request);
  bool is_refusing() const;
  void review_space();
  void use_measurement();
  void reclaim_while_blocked();
  void reclaim(m::ReclaimSpace request);

  state_machine_settings settings_;
  snapshot_taker_actor snapshot_taker_;
  std::vector<subscriber> subscribers_;
  std::vector<m::LogEntry> entries_;  // of the batch under way
  std::uint64_t snapshot_index_ = 0;  // applied when the last one that was taken was begun
  std::optional<std::chrono::steady_clock::time_point> snapshot_begun_;  // the last one
  int jobs_ = 0;  // that the snapshot taker has not finished
  std::optional<space_keeper> space_;
  timer tick_{*self_, [this] { review_space(); }};
  std::int64_t wanted_space_ = 0;  // by the log write that waits
  caf::typed_response_promise<m::SpaceReviewed> waiting_write_;
  bool state_replaced_ = false;  // by what makes the log long: a snapshot is due
  sample_metric* snapshot_time_ = nullptr;
  counter_metric* snapshots_failed_ = nullptr;
};

// Tells the leader's admission whether it must look for quotas.
void publish_kv_quotas(const storage::state_machine& machine, state_space& space);

}  // namespace troupe::actors::raft
