#include "actors/raft_peer/state_machine_actor.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include "actors/raft_peer/condition_kinds.hpp"
#include "actors/runtime/envelope.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/fatal.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "storage/acl/tables.hpp"
#include "storage/data_dir/disk_reserve.hpp"
#include "storage/data_dir/remedy.hpp"
#include "storage/kv_quota/tables.hpp"
#include "storage/lmdb/checked_read.hpp"
#include "storage/log_command.hpp"

namespace troupe::actors::raft {

namespace {

m::ChangeSet to_message(const storage::change_set& changes, std::uint64_t index) {
  m::ChangeSet message;
  message.set_index(index);
  message.set_everything(changes.everything);
  for (const auto& topic : changes.topics)
    message.add_topics(topic);
  for (const auto& subtree : changes.subtrees)
    message.add_subtrees(subtree);
  for (const auto& each : changes.lock_delays) {
    auto& delayed = *message.add_lock_delays();
    delayed.set_key(each.key);
    delayed.set_delay_ns(each.delay.count());
  }
  message.mutable_rows()->Assign(changes.rows.begin(), changes.rows.end());
  message.set_lacks_catalog_rows(changes.lacks_catalog_rows);
  return message;
}

// Topics come sorted.
bool is_of_keys_alone(const storage::change_set& changes) {
  const auto are_keys = [](const std::set<std::string>& topics) {
    constexpr auto prefix = storage::topics::kv_prefix;
    return topics.empty() ||
           (topics.begin()->starts_with(prefix) && topics.rbegin()->starts_with(prefix));
  };
  return !changes.everything && changes.lock_delays.empty() && are_keys(changes.topics) &&
         are_keys(changes.subtrees);
}

bool is_subscribed_to(const m::SubscribeToChanges& wanted, const storage::change_set& changes) {
  return !wanted.of_everything() || changes.everything ||
         std::ranges::any_of(wanted.topic_prefixes(),
                             [&](const auto& prefix) { return changes.touches_under(prefix); });
}

}  // namespace

void publish_kv_quotas(const storage::state_machine& machine, state_space& space) {
  const auto found = storage::checked_read(
      machine.state(), [](const auto& txn) { return txn.has_rows(storage::kv_quota_table::slot); });
  space.has_kv_quotas = !found || *found;
}

installing_state_machine_actor::behavior_type state_machine_state::start(
    state_machine_settings settings) {
  settings_ = std::move(settings);
  snapshot_taker_ = spawn_snapshot_taker(node_, settings_.machine, settings_.log_writer);
  self_->link_to(snapshot_taker_);
  snapshot_time_ = &node_.metrics->sample({"raft.snapshot.takeSnapshot"},
                                          "Time to take a snapshot of the state, in milliseconds.");
  snapshots_failed_ =
      &node_.metrics->counter({"raft.snapshot.failed"}, "Raft snapshots that failed.");
  const auto snapshots = settings_.machine->snapshots().list();
  if (!snapshots.empty())
    snapshot_index_ = snapshots.front().position.index.value;
  settings_.checks->committed_cluster_id = settings_.machine->cluster_id();
  if (settings_.machine->report().needs_snapshot)
    take_snapshot();
  if (settings_.volume) {
    space_.emplace(*settings_.volume, *node_.metrics);
    review_space();
    self_->every(std::chrono::seconds{1}, [this] { review_space(); });  // others use the volume too
  }
  self_->set_down_handler([this](const caf::down_msg& down) {
    std::erase_if(subscribers_, [&](const subscriber& one) { return one.actor == down.source; });
  });
  return {
      // From the raft_peer.
      [this](m::ApplyEntries& request) { return on_apply(request); },
      // From whoever answers blocking queries.
      [this](const m::SubscribeToChanges& request) { on_subscribe(request); },
      // From the gateway, and from tests.
      [this](const m::TakeSnapshot& request) { return on_take_snapshot(request); },
      // From the raft_peer.
      [this](const m::InstallReceived& request) { return on_install(request); },
      [this](const m::AwaitSpace& request) { return on_await_space(request); },
  };
}

caf::result<m::Applied> state_machine_state::on_apply(m::ApplyEntries& request) {
  std::size_t bytes = 0;
  for (auto& entry : *request.mutable_entries()) {
    bytes += entry.data().size();
    entries_.push_back(std::move(entry));
  }
  const bool is_awaited = request.awaited_from() != 0;
  settings_.machine->follow_catalog(node_.catalog_followers != nullptr &&
                                    node_.catalog_followers->any());
  settings_.machine->set_complete(node_.leads->is_complete());
  auto batch = storage::process_disk_reserve().retry_while_full([&] {
    auto attempt =
        settings_.machine->apply(entries_, {is_awaited ? request.awaited_from() : UINT64_MAX});
    if (!attempt && attempt.error().reason == m::error_reason::disk_full)
      reclaim_while_blocked();
    return attempt;
  });
  if (!batch)
    fatal("failed to apply the Raft log: " + storage::remedy_while_running(batch.error()));
  settings_.checks->committed_cluster_id = settings_.machine->cluster_id();
  // The raft_peer ends a batch with it.
  if (const auto check = entries_.empty() ? std::nullopt : storage::state_check_in(entries_.back()))
    on_state_check(*check);
  entries_.clear();
  m::Applied applied;
  applied.set_index(settings_.machine->applied().index.value);
  node_.leads->applied(applied.index());  // before anybody can ask for what was written
  expose_to_readers(batch->changes);      // likewise
  // Also before the response: a writer's next write must meet the limit as this one has left it.
  const bool is_large = !batch->changes.subtrees.empty() || batch->changes.everything;
  const bool measures = space_ && (space_->on_applied(bytes) || is_large || is_refusing());
  if (measures)
    space_->measure();
  // A lock delay must reach the session keeper before the writer's next request can.
  const bool delays_locks = !batch->changes.lock_delays.empty();
  if (delays_locks)
    publish(batch->changes);
  // Writers first: to wake whoever waits for a change takes longer than the write.
  answer_writers(batch->results);
  auto answer = self_->make_response_promise<m::Applied>();
  answer.deliver(std::move(applied));
  if (!delays_locks)
    publish(batch->changes);
  log_timeline(batch->changes);
  snapshot_if_due();
  if (measures)
    use_measurement();
  return answer;
}

void state_machine_state::answer_writers(std::vector<m::CommandResult>& results) {
  for (auto& one : std::exchange(*settings_.awaited, {})) {
    if (one.measure != nullptr)
      one.measure->add(elapsed_clock::now() - one.since);
    take_over(*self_, one.promise).deliver(std::move(results.at(one.place)));
  }
}

void state_machine_state::on_subscribe(const m::SubscribeToChanges& request) {
  const auto sender = caf::actor_cast<caf::actor>(self_->current_sender());
  if (!sender)
    return;
  // It replaces the sender's earlier subscription.
  if (std::erase_if(subscribers_, [&](const subscriber& one) { return one.actor == sender; }) == 0)
    self_->monitor(sender);
  subscribers_.push_back({sender, request});
}

caf::result<m::SnapshotTaken> state_machine_state::on_take_snapshot(
    const m::TakeSnapshot& request) {
  auto promise = self_->make_response_promise<m::SnapshotTaken>();
  take_snapshot(request, promise);
  return promise;
}

// A crash between two of the steps leaves the server before or after the whole: see
// storage/state_machine.hpp.
caf::result<m::SnapshotInstalled> state_machine_state::on_install(
    const m::InstallReceived& request) {
  const auto& snapshots = settings_.machine->snapshots();
  const auto adopted = exit_if_sync_failed(snapshots.adopt(snapshots.receiving_path()));
  if (!adopted)
    return to_caf(adopted.error());
  const storage::log_position expected{{request.index()}, {request.term()}};
  if (adopted->position != expected)
    return to_caf({messages::errc::corrupt, "the received snapshot does not match its metadata"});
  m::ResetLog reset;
  reset.set_index(request.index());
  reset.set_term(request.term());
  auto promise = self_->make_response_promise<m::SnapshotInstalled>();
  self_->request(settings_.log_writer, caf::infinite, std::move(reset))
      .then([this, promise,
             adopted = *adopted](const m::LogReset&) mutable { promise.deliver(restore(adopted)); },
            [](const caf::error&) { fatal("the Raft log writer exited unexpectedly"); });
  return promise;
}

m::SnapshotInstalled state_machine_state::restore(const storage::snapshot_file& adopted) {
  const auto changes = settings_.machine->restore(adopted);
  if (!changes)
    fatal("failed to install a snapshot: " + storage::remedy_while_running(changes.error()));
  snapshot_index_ = adopted.position.index.value;
  if (space_)
    space_->on_snapshot(adopted.position.index);
  review_space();
  settings_.checks->committed_cluster_id = settings_.machine->cluster_id();
  expose_to_readers(*changes);
  publish(*changes);
  state_replaced_ = false;  // it is of a snapshot
  m::SnapshotInstalled installed;
  installed.set_index(adopted.position.index.value);
  installed.set_term(adopted.position.term.value);
  *installed.mutable_configuration() = settings_.machine->configuration();
  installed.set_configuration_index(settings_.machine->configuration_index().value);
  return installed;
}

// After the commit, and in this order: the index and the adoption admit requests that must see
// neither the earlier state nor its cached permissions.
void state_machine_state::expose_to_readers(const storage::change_set& changes) const {
  if (settings_.access_changed && changes.touches(storage::topics::acl))
    settings_.access_changed();
  if (changes.touches(storage::topics::kv_quotas))
    publish_kv_quotas(*settings_.machine, node_.leads->space());
  node_.leads->set_shown_index(settings_.machine->shown_index());
  node_.leads->set_facts(settings_.machine->facts());
}

void state_machine_state::log_timeline(const storage::change_set& changes) {
  if (changes.told.empty())
    return;
  for (const auto& line : settings_.lines.of(changes.told, now(), node_.unix_now_ns()))
    log::info("{}", line);
}

// One message for all subscribers, made once. Of keys alone only those want to know who wait for
// one.
void state_machine_state::publish(const storage::change_set& changes) {
  if (changes.everything)
    state_replaced_ = true;
  if (changes.empty() || subscribers_.empty() ||
      (node_.watchers != nullptr && is_of_keys_alone(changes) && !node_.watchers->any()))
    return;
  const auto message = caf::make_message(to_message(changes, settings_.machine->shown_index()));
  for (const auto& [actor, wanted] : subscribers_) {
    if (is_subscribed_to(wanted, changes))
      caf::anon_send(actor, message);
  }
}

void state_machine_state::on_state_check(const m::StateCheck& check) {
  if (!check.has_verdict())
    return start_hashing(node_, settings_.checks, settings_.machine);
  const auto& verdict = check.verdict();
  const auto own = settings_.checks->hash.load();
  if (settings_.checks->must_refetch(verdict) && settings_.checks->refetch) {
    settings_.checks->refetch("the state hash at index " + std::to_string(verdict.index()) +
                              " differs from the majority's");
  } else if (!verdict.no_majority() && own && own->index() == verdict.index()) {
    // The diverged server should get this state, which is verified. An older snapshot is not, and
    // replaying entries of another version may be what made it differ.
    m::TakeSnapshot request;
    request.set_no_trailing(true);
    take_snapshot(request);
  }
}

void state_machine_state::snapshot_if_due() {
  const auto applied = settings_.machine->applied().index.value;
  const auto now = self_->now();
  const auto rules = settings_.rules->load();
  if (jobs_ == 0 && (!snapshot_begun_ || now >= *snapshot_begun_ + rules->interval_min) &&
      (applied >= snapshot_index_ + rules->threshold_entries || state_replaced_))
    take_snapshot();
}

void state_machine_state::take_snapshot(const m::TakeSnapshot& request, snapshot_promise promise) {
  ++jobs_;
  state_replaced_ = false;
  const auto began = self_->now();
  snapshot_begun_ = began;
  const auto applied = settings_.machine->applied().index.value;
  self_->request(snapshot_taker_, caf::infinite, request)
      .then(
          [this, applied, began, promise](const m::SnapshotTaken& taken) mutable {
            --jobs_;
            snapshot_index_ = std::max(snapshot_index_, applied);
            snapshot_time_->add(self_->now() - began);
            node_.conditions->clear(condition_kinds::raft_snapshot);
            if (space_)
              space_->on_snapshot({taken.index()});
            if (promise.pending())
              promise.deliver(taken);
            review_space();
          },
          [this, promise](const caf::error& why) mutable {
            --jobs_;
            if (promise.pending())
              promise.deliver(why);
            on_snapshot_failed(why);
          });
}

// The log keeps all that the snapshot would have covered, so a later attempt is soon enough.
void state_machine_state::on_snapshot_failed(const caf::error& why) {
  snapshots_failed_->add();
  node_.conditions->raise({.kind = condition_kinds::raft_snapshot,
                           .title = "Server {node} cannot write Raft snapshots",
                           .cause = text_of(why)},
                          until_cleared);
  log::warn("raft: failed to take a snapshot, so the log keeps growing: {}", text_of(why));
  if (space_)
    space_->on_snapshot_failed(self_->now());
  review_space();
}

// -- disk space ---------------------------------------------------------------------

caf::result<m::SpaceReviewed> state_machine_state::on_await_space(const m::AwaitSpace& request) {
  if (!space_)
    return m::SpaceReviewed();
  auto promise = self_->make_response_promise<m::SpaceReviewed>();
  waiting_write_ = promise;
  wanted_space_ = static_cast<std::int64_t>(request.bytes());
  review_space();
  return promise;
}

// Then any delete may end it.
bool state_machine_state::is_refusing() const {
  const auto& space = node_.leads->space();
  return space.lacks_space || space.state_bytes >= space.limit();
}

void state_machine_state::review_space() {
  if (!space_)
    return;
  space_->measure();
  use_measurement();
}

void state_machine_state::use_measurement() {
  if (jobs_ == 0) {
    auto job = space_->next_job(wanted_space_, self_->now());
    if (const auto* snapshot = std::get_if<m::TakeSnapshot>(&job))
      take_snapshot(*snapshot);
    else if (auto* request = std::get_if<m::ReclaimSpace>(&job))
      reclaim(std::move(*request));
  }
  if (space_->is_undecided())
    tick_.fire_within(std::chrono::milliseconds{25});
  const bool may_free_more = jobs_ > 0 || space_->is_undecided();
  if (wanted_space_ != 0 && (!may_free_more || space_->has_room_for(wanted_space_))) {
    wanted_space_ = 0;
    waiting_write_.deliver(m::SpaceReviewed());
  }
}

// A small entry can write much, as when history takes a deleted tree. No response arrives before it
// is applied.
void state_machine_state::reclaim_while_blocked() {
  if (!space_)
    return;
  space_->measure();
  caf::anon_send(snapshot_taker_, space_->reclaim_all());
}

void state_machine_state::reclaim(m::ReclaimSpace request) {
  ++jobs_;
  self_->request(snapshot_taker_, caf::infinite, std::move(request))
      .then(
          [this](const m::SpaceReclaimed& report) {
            --jobs_;
            space_->on_reclaimed(report, self_->now());
            review_space();
          },
          [](const caf::error&) {});  // the log writer has exited, and all are about to
}

}  // namespace troupe::actors::raft
