#include "actors/raft_peer/raft_peer_actor.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/raft_peer/catch_up_log.hpp"
#include "actors/raft_peer/condition_kinds.hpp"
#include "actors/raft_peer/space_core.hpp"
#include "actors/runtime/fatal.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/limits/freshness.hpp"
#include "messages/limits/raft.hpp"
#include "storage/data_dir/remedy.hpp"
#include "storage/log_command.hpp"

namespace troupe::actors::raft {

using messages::errc;

namespace {

const char* to_text(role_name role) {
  switch (role) {
    case role_name::leader:
      return "Leader";
    case role_name::candidate:
      return "Candidate";
    case role_name::follower:
      break;
  }
  return "Follower";
}

// Timeline entries need a leader, so nothing else logs an outage.
class quorum_loss_log {
 public:
  void observe(const raft_core& core, const std::string& own_id, time_point at) {
    const auto status = core.status();
    const auto before = std::exchange(last_, status);
    // A server that waits to bootstrap or join, or has left, expects no leader.
    const auto is_own = [&](const m::RaftServer& server) { return server.id() == own_id; };
    if (status.leader || std::ranges::none_of(core.configuration().servers(), is_own)) {
      leaderless_since_.reset();
      return;
    }
    // A leadership transfer or a lost election raises the term.
    if (before.role == role_name::leader && before.term == status.term)
      log::warn("raft: lost leadership: cannot reach a quorum of servers: term={}",
                status.term.value);
    if (!leaderless_since_) {
      leaderless_since_ = at;
      warning_due_ = at + first_warning_after;
    }
    if (at < warning_due_)
      return;
    warning_due_ = at + warning_interval;
    if (core.is_refilling())
      return log::warn(
          "raft: no cluster leader, and this server cannot vote until one has refilled its log: "
          "start the other servers; if they are lost for good, follow recovery.md#quorum-loss in "
          "the manual");
    log::warn(
        "raft: no cluster leader for {}s: check that a majority of the servers are running and "
        "can reach each other (`troupe operator raft list-peers -stale`); if a majority is lost "
        "for good, follow recovery.md#quorum-loss in the manual",
        std::chrono::duration_cast<std::chrono::seconds>(at - *leaderless_since_).count());
  }

 private:
  static constexpr std::chrono::seconds first_warning_after{10};
  static constexpr std::chrono::seconds warning_interval{60};

  raft_status last_;
  std::optional<time_point> leaderless_since_;
  time_point warning_due_{};
};

}  // namespace

raft_servers_actor::behavior_type raft_peer_state::start(raft_peer_settings&& settings) {
  settings_.emplace(std::move(settings));
  random_.emplace(node_.random_seed());
  applied_ = committed_ = settings_->options.applied_index;
  core_.emplace(settings_->options, settings_->log.hard_state(), settings_->log, *random_, now());
  age_ = state_age(settings_->current_at);
  metrics_.emplace(*node_.metrics);
  replication_.emplace(*node_.metrics);
  rejected_messages_ =
      &node_.metrics->counter({"raft.cluster.rejected"},
                              "Raft messages from another cluster, or across a quorum recovery.");
  self_->link_to(settings_->log_writer);
  self_->link_to(settings_->state_machine);
  self_->link_to(settings_->snapshot_mover);
  self_->set_down_handler([this](const caf::down_msg& down) {
    std::erase_if(subscribers_, [&](const caf::actor& one) { return one == down.source; });
  });
  tick_ = [this, outage = std::make_shared<quorum_loss_log>(),
           catch_up = std::make_shared<catch_up_log>()] {
    on_tick();
    outage->observe(*core_, settings_->options.self.value, now());
    for (const auto& line : catch_up->observe(*core_, now()))
      log::info("raft: {}", line);
  };
  on_tick();
  return {
      // From the other servers.
      [this](const m::RaftMessage& message) { on_raft_message(message); },
      // From this node's actors.
      [this](const m::Propose& request) { return on_propose(request); },
      [this](const m::ReadIndexQuery& query) { return on_read_index(query); },
      [this](const m::RaftStatusQuery&) { return on_status_query(); },
      [this](const m::SubscribeToLeadership&) { on_subscribe(); },
      // From whoever looks after the servers.
      [this](const m::PromiseBootstrap& request) { return on_promise(request); },
      [this](const m::BootstrapRaft& request) { return on_bootstrap(request); },
      [this](const m::AddRaftServer& request) { return on_add_server(request); },
      [this](const m::RemoveRaftServer& request) { return on_remove_server(request); },
      [this](const m::FinalizeUpgrade& request) { return on_finalize(request); },
      [this](const m::TransferRaftLeadership& request) { return on_transfer(request); },
  };
}

// -- from the other servers -------------------------------------------------------

void raft_peer_state::on_raft_message(const m::RaftMessage& message) {
  // Once in the log it would end this server at every start.
  if (std::ranges::any_of(message.append_entries().entries(), storage::is_damaged) ||
      !is_admitted(message))
    return;
  tell_time();
  const auto at = now();
  replication_->observe(message, *core_, at);
  core_->set_abstains(node_.leads->abstains());
  core_->receive(message, at);
  note_sender_address(message);
  if (const auto& sent = message.append_entries();
      message.has_append_entries() && sent.term() == core_->status().term.value) {
    // A new leader knows what is committed only once an entry of its own term is.
    const auto commit_term = core_->log().term_at({sent.leader_commit()});
    if (is_leader_unreachable_)
      probe_leader(message.from());
    else if (!commit_term || commit_term->value == sent.term())
      age_.observe_message({sent.term()}, {sent.leader_commit()}, sent.sent_at_ns(), now());
    lag_.observe({sent.leader_commit()}, applied_, now());
    node_.leads->set_behind(lag_.is_behind());
  }
  flush_soon();
}

// -- from this node's actors --------------------------------------------------------

m::RaftStatus raft_peer_state::on_status_query() {
  measure_storage();  // a sole voter has no ticks
  update_gauges();
  const auto known = core_->status();
  m::RaftStatus status;
  *status.mutable_configuration() = core_->configuration();
  if (known.leader) {
    status.set_leader_id(known.leader->value);
    if (const auto* server = core_->find_server(known.leader->value))
      status.set_leader_address(server->address());
  }
  *status.mutable_announced() = announced_;
  status.set_is_leader(known.role == role_name::leader);
  status.set_role(to_text(known.role));
  status.set_stopping(node_.leads->is_stopping());
  status.set_term(known.term.value);
  status.set_commit_index(known.commit_index.value);
  // Who was just told that its command is applied finds it so.
  status.set_applied_index(node_.leads->applied_index());
  status.set_last_log_index(known.last.index.value);
  status.set_last_log_term(known.last.term.value);
  // Not the lag, which passes autopilot's threshold under a load that is healthy.
  if (!status.is_leader())
    status.set_last_contact_ms((now() - core_->last_leader_contact()) /
                               std::chrono::milliseconds{1});
  status.set_configuration_index(core_->configuration_index().value);
  status.set_snapshot_index(core_->log().snapshot().index.value);
  status.set_snapshot_term(core_->log().snapshot().term.value);
  status.set_storage_stalled(is_storage_stalled_);
  describe_cluster(status);
  return status;
}

void raft_peer_state::on_subscribe() {
  const auto sender = caf::actor_cast<caf::actor>(self_->current_sender());
  if (!sender || std::find(subscribers_.begin(), subscribers_.end(), sender) != subscribers_.end())
    return;
  self_->monitor(sender);
  subscribers_.push_back(sender);
  m::LeadershipChanged news;
  news.set_is_leader(published_.role == role_name::leader);
  news.set_term(published_.term.value);
  if (published_.leader)
    news.set_leader_id(published_.leader->value);
  caf::anon_send(sender, news);
}

// -- from itself --------------------------------------------------------------------

void raft_peer_state::on_timer() {
  timer_due_ = time_point::max();
  tick_();
}

void raft_peer_state::on_tick() {
  flush_queued_ = false;
  const auto at = now();
  if (at >= timer_due_)
    timer_due_ = time_point::max();
  tell_time();
  const auto role = core_->status().role;
  core_->set_abstains(node_.leads->abstains());
  core_->tick(at);
  measure_timeout(role);
  measure_contact(at);
  measure_storage();
  expire_held();
  carry_out();
}

// Before whatever may write an entry.
void raft_peer_state::tell_time() {
  core_->set_wall_clock(node_.unix_now_ns() / 1'000'000);
}

// What already waits in the mailbox is taken before the outputs: so they come in batches.
void raft_peer_state::flush_soon() {
  if (std::exchange(flush_queued_, true))
    return;
  self_->post([this] { tick_(); });
}

// -- carrying out -------------------------------------------------------------------------

// The order of the steps is raft_output's contract: see raft_core.hpp.
void raft_peer_state::carry_out() {
  propose_cluster_id();
  auto output = core_->take_output(now());
  publish_lease();  // what is sent may end it
  for (auto& message : output.messages_now)
    send(std::move(message));
  if (output.hands_over_for_disk) {
    metrics_->disk_handovers.add();
    log::warn(
        "raft: transferring leadership because this server's disk lags the quorum: a log write has "
        "waited {} ms",
        core_->write_wait(now()) / std::chrono::milliseconds{1});
  }
  if (output.newly_committed) {
    measure_commits(std::exchange(committed_, *output.newly_committed), *output.newly_committed);
    apply_next();
  }
  for (auto& wanted : output.wanted_pieces)
    read_piece(std::move(wanted));
  if (output.piece)
    store_piece(std::move(*output.piece));
  answer_reads(output);
  publish();
  if (output.must_persist())
    write(std::move(output));
  install_when_quiet();
  serve_held();
  arm_timer();
}

void raft_peer_state::write(raft_output&& output) {
  if (writing_) {
    if (next_write_)
      next_write_->join_write(std::move(output));
    else
      next_write_ = std::move(output);
    return;
  }
  writing_ = true;
  writing_since_ = now();
  std::int64_t space = 0;
  for (const auto& entry : output.appended)
    space += space_per_logged_byte * std::ssize(entry.data());
  if (space == 0 || node_.leads->space().credit.fetch_sub(space) >= space)
    append(std::move(output));
  else
    append_once_it_fits(std::make_shared<raft_output>(std::move(output)), space);
}

// If it took the room of the next snapshot, the log could never be cut again. It is written anyway
// once nothing is left to reclaim: the leader then admits only what must not be refused.
void raft_peer_state::append_once_it_fits(const std::shared_ptr<raft_output>& output,
                                          std::int64_t space) {
  m::AwaitSpace request;
  request.set_bytes(static_cast<std::uint64_t>(space));
  self_->request(settings_->state_machine, caf::infinite, std::move(request))
      .then(
          [this, output, space](const m::SpaceReviewed&) {
            // Entries can be reclaimed only once they are applied.
            if (node_.leads->space().credit.fetch_sub(space) < space && applying_)
              append_once_it_fits(output, space);
            else
              append(std::move(*output));
          },
          [](const caf::error&) { fatal("the state machine exited unexpectedly"); });
}

void raft_peer_state::append(raft_output&& output) {
  m::AppendToLog write;
  write.set_needed_from(core_->log_needed_from(now()).value);
  if (output.hard_state)
    *write.mutable_hard_state() = std::move(*output.hard_state);
  write.mutable_entries()->Reserve(static_cast<int>(output.appended.size()));
  for (auto& entry : output.appended)
    *write.add_entries() = std::move(entry);
  const int entries = write.entries_size();
  self_->request(settings_->log_writer, caf::infinite, std::move(write))
      .then(
          [this, number = output.number, messages = std::move(output.messages_once_durable),
           entries](const m::LogPersisted&) {
            measure_write(entries, now() - writing_since_);
            on_written(number, messages);
          },
          // It has ended, and this actor, being linked to it, is about to.
          [](const caf::error&) { fatal("the Raft log writer exited unexpectedly"); });
}

void raft_peer_state::on_written(write_number number, const std::vector<m::RaftMessage>& messages) {
  writing_ = false;
  for (auto message : messages)
    send(std::move(message));
  core_->on_persisted(number, now());
  if (next_write_)
    write(std::move(*std::exchange(next_write_, std::nullopt)));
  carry_out();
}

void raft_peer_state::apply_next() {
  if (applying_ || applied_ >= committed_ || core_->is_installing())
    return;
  applying_ = true;
  metrics_->apply_saturation.set_busy(true);
  applying_since_ = now();
  const auto count = std::min<std::size_t>(messages::limits::apply_batch_entries_max,
                                           committed_.value - applied_.value);
  auto entries = core_->log().entries({applied_.value + 1}, count,
                                      messages::limits::raft_bytes_per_message_max);
  if (entries.empty())
    fatal(storage::remedy_while_running(
        {errc::corrupt, "an unapplied entry is missing from the Raft log"}));
  m::ApplyEntries batch;
  batch.mutable_entries()->Reserve(static_cast<int>(entries.size()));
  for (auto& entry : entries) {
    // Every server must hash the state as of exactly this entry.
    const bool ends_batch = storage::state_check_in(entry).has_value();
    *batch.add_entries() = std::move(entry);
    if (ends_batch)
      break;
  }
  if (!proposals_.empty())
    batch.set_awaited_from(proposals_.front().position.index.value);
  leave_writers(batch);
  metrics_->apply_batch_entries.add(batch.entries_size());
  metrics_->last_batch_entries.set(batch.entries_size());
  self_->request(settings_->state_machine, caf::infinite, std::move(batch))
      .then(
          [this](const m::Applied& applied) {
            metrics_->apply_batch_time.add(now() - applying_since_);
            on_applied(applied);
          },
          [](const caf::error&) { fatal("the state machine exited unexpectedly"); });
}

void raft_peer_state::on_applied(const m::Applied& applied) {
  applying_ = false;
  metrics_->apply_saturation.set_busy(false);
  applied_ = {applied.index()};
  metrics_->applied_index.set(static_cast<double>(applied_.value));
  metrics_->last_index.set(static_cast<double>(core_->status().last.index.value));
  apply_next();
  answer_applied_reads();
  publish();
  install_when_quiet();
}

// -- news ------------------------------------------------------------------------------------

void raft_peer_state::publish_lease() {
  const bool leads = core_->status().role == role_name::leader;
  const bool state_is_whole = leads && applied_ >= core_->own_term_index();
  if (core_->configuration().servers_size() > 1)  // else nobody is told
    node_.leads->announces(core_->status().commit_index.value);
  node_.leads->grant_lease(state_is_whole ? core_->lease_until() : time_point::min());
}

void raft_peer_state::publish() {
  const auto status = core_->status();
  const bool leads = status.role == role_name::leader;
  update_identity();
  publish_freshness();
  publish_lease();
  settle_changes();
  settle_transfers();
  const bool was_leader = published_.role == role_name::leader;
  // The followers may have committed a write first. Its result needs only this server's disk.
  if (!leads || (was_leader && status.term != published_.term))
    fail_proposals_after(core_->is_disk_stalled(now()) ? committed_ : status.commit_index);
  if (status.term == published_.term && leads == was_leader && status.leader == published_.leader)
    return;
  if (status.leader && status.leader->value != announced_.id())
    announced_.Clear();
  lag_ = {};
  is_leader_unreachable_ = false;
  node_.leads->set_behind(false);
  node_.leads->leads(leads);
  node_.leads->leader_is(status.leader ? status.leader->value : std::string());
  if (status.leader)
    retry_forwarded_reads(status.leader->value);
  measure_role(status);
  published_ = status;
  tell_subscribers(status);
}

void raft_peer_state::measure_commits(messages::log_index from, messages::log_index upto) {
  const auto at = now();
  auto each = std::upper_bound(proposals_.begin(), proposals_.end(), from,
                               [](messages::log_index index, const logged_proposal& one) {
                                 return index < one.position.index;
                               });
  for (; each != proposals_.end() && each->position.index <= upto; ++each)
    metrics_->commit_time.add(at - each->appended);
}

void raft_peer_state::raise_slow_disk(nanoseconds wait) {
  node_.conditions->raise(
      {.kind = condition_kinds::slow_disk,
       .title = "The disk of server {node} is slow",
       .cause = wait > std::chrono::seconds{1} ? "A write has taken more than 1 s"
                                               : "Writes take more than 250 ms"},
      std::chrono::seconds{10});
}

void raft_peer_state::measure_write(int entries, nanoseconds time) {
  if (entries == 0)
    return;
  const bool is_slow = time > std::chrono::milliseconds{250};
  if (std::exchange(was_write_slow_, is_slow) && is_slow)
    raise_slow_disk(time);
  if (published_.role == role_name::leader) {
    metrics_->log_write_time.add(time);
    metrics_->log_write_entries.set(entries);
  } else {
    metrics_->follower_write_time.add(time);
  }
}

// `published_` is still the one before.
void raft_peer_state::measure_role(const raft_status& status) {
  metrics_->is_leader.set(status.role == role_name::leader ? 1 : 0);
  if (status.role == published_.role)
    return;
  if (status.role == role_name::leader)
    metrics_->became_leader.add();
  else
    (status.role == role_name::candidate ? metrics_->became_candidate : metrics_->became_follower)
        .add();
}

// As often as a lease ends.
void raft_peer_state::measure_contact(time_point at) {
  if (at < contact_due_)
    return;
  contact_due_ = at + settings_->options.election_timeout_min / 2;
  for (const auto silence : core_->voters_silences(at))
    metrics_->follower_silence.add(silence);
  update_gauges();
}

// A tick changes the role only by a timeout.
void raft_peer_state::measure_timeout(role_name before_tick) {
  if (before_tick != role_name::candidate && core_->status().role != before_tick)
    (before_tick == role_name::leader ? metrics_->lease_timeouts : metrics_->heartbeat_timeouts)
        .add();
}

void raft_peer_state::update_gauges() {
  metrics_->apply_saturation.set_busy(applying_);  // an idle or stuck one gives samples too
  metrics_->peers.set(core_->configuration().servers_size());
  replication_->retire_removed(core_->configuration());
  // One read for each compaction. Followers do it too, so that it never delays a new leader.
  if (!core_->is_installing() && core_->log().first_index() != oldest_index_) {
    oldest_written_at_ms_ = 0;
    for (const auto& entry : core_->log().entries(core_->log().first_index(), 1, 1)) {
      oldest_index_ = {entry.index()};
      oldest_written_at_ms_ = entry.written_at_ms();
    }
  }
  if (published_.role != role_name::leader || oldest_written_at_ms_ == 0)
    return metrics_->oldest_entry_age.set_unknown();
  const auto age_ms = (node_.unix_now_ns() / 1'000'000) - oldest_written_at_ms_;
  metrics_->oldest_entry_age.set(std::max(0.0, static_cast<double>(age_ms)));
}

void raft_peer_state::measure_storage() {
  const auto at = now();
  const auto write_wait = core_->write_wait(at);
  const auto wait = std::max(write_wait, applying_ ? at - applying_since_ : nanoseconds{0});
  const auto wait_ms = wait / std::chrono::milliseconds{1};
  metrics_->storage_wait.set(static_cast<double>(wait_ms));
  if (wait > std::chrono::seconds{1})
    raise_slow_disk(wait);
  // It begins with one overdue operation, and ends only once the backlog is gone too. So a disk
  // that is steadily slow keeps one verdict.
  constexpr auto limit = messages::limits::outdated_after;
  const auto busy_since =
      std::min(writing_ ? writing_since_ : at, applying_ ? applying_since_ : at);
  const bool is_stalled = is_storage_stalled_ ? wait > limit / 2 : at - busy_since > limit;
  if (std::exchange(is_storage_stalled_, is_stalled) == is_stalled)
    return;
  if (!is_stalled)
    return log::info("raft: storage is making progress again");
  log::warn(
      "raft: storage has stalled, so this server is unhealthy: {} has waited {} ms; check the disk "
      "of the data directory: durable_index={} applied_index={}",
      wait == write_wait ? "a log write" : "a state update", wait_ms,
      core_->status().durable_index.value, applied_.value);
}

void raft_peer_state::tell_subscribers(const raft_status& status) {
  m::LeadershipChanged news;
  news.set_is_leader(status.role == role_name::leader);
  news.set_term(status.term.value);
  if (status.leader)
    news.set_leader_id(status.leader->value);
  for (const auto& subscriber : subscribers_)
    caf::anon_send(subscriber, news);
}

// -- time --------------------------------------------------------------------------------------

time_point raft_peer_state::now() const {
  return elapsed_clock::now();
}

// Deadlines are by the clock that counts a suspend too. A timer that is early enough stays.
void raft_peer_state::arm_timer() {
  auto due = core_->next_deadline();
  if (!held_proposals_.empty())
    due = std::min(due, held_proposals_.front().deadline);
  for (const auto& wanted : held_reads_)
    due = std::min(due, wanted.not_before > now() ? wanted.not_before : wanted.deadline);
  for (const auto& [index, ready] : ready_reads_)
    due = std::min(due, ready.deadline);
  for (const auto& wanted : changes_)
    due = std::min(due, wanted.deadline);
  if (due >= timer_due_ || due == time_point::max())
    return;
  timer_due_ = due;
  timer_.fire_at(self_->now() + delay_until(due, now()));
}

}  // namespace troupe::actors::raft
