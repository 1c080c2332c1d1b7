// The raft_peer's part in keeping clusters apart, and in telling whether its state is complete.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/raft_peer/condition_kinds.hpp"
#include "actors/raft_peer/raft_peer_actor.hpp"
#include "actors/raft_peer/write_admission.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/version.hpp"
#include "storage/log_command.hpp"

namespace troupe::actors::raft {

bool raft_peer_state::is_admitted(const m::RaftMessage& message) {
  auto& identity = settings_->identity;
  if (message.to() != settings_->options.self.value)
    return true;  // the core counts and ignores it
  const m::history_id own{identity.id, identity.generation};
  const m::history_id theirs{message.cluster_id(), message.generation()};
  const bool is_from_leader = message.has_append_entries() || message.has_install_snapshot();
  switch (history::admit_raft(own, core_->status().last.index.value > 0, theirs, is_from_leader)) {
    case history::raft_admission::accept:
      break;
    case history::raft_admission::join:
      identity = {.id = message.cluster_id(),
                  .generation = message.generation(),
                  .recovery_index = 0,
                  .has_other_voters = true};
      save_identity();
      break;
    case history::raft_admission::reject:
      reject(message, "it belongs to cluster " + m::history_text(theirs) + ", and this server to " +
                          m::history_text(own) + "; run `troupe status`");
      return false;
  }
  // Nobody else can lead, so one of the two has an old disk. Each reply would depose the other.
  if (!identity.has_other_voters && !core_->is_refilling() && core_->is_only_voter() &&
      (message.has_request_vote() || is_from_leader)) {
    reject(message, "this server's log makes it the only voter; run `troupe status`");
    return false;
  }
  if (!core_->contradicts_committed(message))
    return true;
  const std::string why = "the leader's log contradicts entries that this server has applied";
  // The only voter has the only copy, whatever another server claims.
  if (identity.has_other_voters && settings_->checks->refetch)
    settings_->checks->refetch(why);
  else
    reject(message, why);
  return false;
}

void raft_peer_state::reject(const m::RaftMessage& message, const std::string& why) {
  constexpr auto log_interval = std::chrono::minutes{1};
  constexpr std::size_t senders_max = 64;
  rejected_messages_->add();
  node_.conditions->raise(
      {.kind = condition_kinds::raft_rejected,
       .title = "Server {node} rejects Raft messages",
       .cause = "From server " + message.from() + ": " + why,
       .caused_by = {problem_id("cluster_conflict",
                                m::history_text({message.cluster_id(), message.generation()})),
                     problem_id("diverged_servers")}},
      std::chrono::seconds{8});
  const auto at = now();
  std::erase_if(rejections_logged_,
                [&](const auto& one) { return at - one.second >= log_interval; });
  if (rejections_logged_.size() < senders_max &&
      rejections_logged_.try_emplace(message.from() + why, at).second)
    log::error("raft: rejected server {}: {}", m::go_quote(message.from()), why);
}

void raft_peer_state::send(m::RaftMessage&& message) {
  message.set_cluster_id(settings_->identity.id);
  message.set_generation(settings_->identity.generation);
  if (message.has_append_entries() || message.has_install_snapshot() ||
      message.has_request_vote()) {
    if (const auto* own = core_->find_server(settings_->options.self.value))
      message.set_sender_address(own->address());
  }
  settings_->send_to_server(std::move(message));
}

// A sender takes the address from its own log, so it counts only if that log is the newer one.
void raft_peer_state::note_sender_address(const m::RaftMessage& message) {
  if (message.sender_address().empty())
    return;
  const auto own = core_->status();
  const auto& vote = message.request_vote();
  const bool is_newer = own.leader ? own.leader->value == message.from()
                                   : std::pair(vote.last_log_term(), vote.last_log_index()) >
                                         std::pair(own.last.term.value, own.last.index.value);
  if (!is_newer)
    return;
  announced_.set_id(message.from());
  announced_.set_address(message.sender_address());
}

// Ahead of every other command, so that no copy of a log with a write can get another ID.
void raft_peer_state::propose_cluster_id() {
  if (settings_->checks->committed_cluster_id != 0 ||
      cluster_id_proposed_in_ == core_->status().term)
    return;
  m::Command command;
  auto& set = *command.mutable_cluster_id();
  if (!core_->all_servers_support(storage::needed_vocabulary(command), now()))
    return;
  set.set_id(settings_->identity.id != 0 ? settings_->identity.id : (*random_)() | 1U);
  tell_time();
  if (auto data = storage::to_log(command); data && core_->propose(*std::move(data)))
    cluster_id_proposed_in_ = core_->status().term;
}

void raft_peer_state::update_identity() {
  auto& identity = settings_->identity;
  if (const auto committed = settings_->checks->committed_cluster_id.load(); committed != 0)
    identity.id = committed;
  node_.leads->cluster_id_is(identity.id);
  node_.leads->set_generation(identity.generation);
  // Until something is committed, a crash must leave a server that can still bootstrap. The
  // configurations that a server replays while it is refilled are out of date.
  const auto& servers = core_->configuration().servers();
  if (committed_.value == 0 || servers.empty())
    return;
  const auto is_other_voter = [this](const m::RaftServer& one) {
    return !one.non_voter() && one.id() != settings_->options.self.value;
  };
  identity.has_other_voters = core_->is_refilling() || std::ranges::any_of(servers, is_other_voter);
  save_identity();
}

void raft_peer_state::save_identity() {
  if (saved_identity_ == settings_->identity)
    return;
  if (settings_->save_identity)
    settings_->save_identity(settings_->identity);
  saved_identity_ = settings_->identity;
}

void raft_peer_state::describe_cluster(m::RaftStatus& status) const {
  status.set_feature_level(m::log_vocabulary);
  status.set_version(std::string(m::troupe_version));
  status.set_process(settings_->checks->process);
  status.set_refilling(core_->is_refilling());
  status.set_cluster_id(settings_->identity.id);
  status.set_generation(settings_->identity.generation);
  status.set_recovery_index(settings_->identity.recovery_index);
  status.set_cluster_id_committed(settings_->checks->committed_cluster_id != 0);
  const auto& space = node_.leads->space();
  status.set_low_on_space(is_low_on_space(space));
  status.set_state_bytes(space.state_bytes);
  if (const auto limit = space.volume_limit.load(); limit != state_space::unlimited)
    status.set_state_limit_bytes(limit);
  describe_state(*node_.leads, *status.mutable_state());
  if (const auto hash = settings_->checks->hash.load())
    *status.mutable_state_hash() = *hash;
}

void raft_peer_state::publish_freshness() {
  auto& shared = *node_.leads;
  if (std::exchange(is_sole_and_current_, false))
    age_.observe(applied_, now());
  if (const auto status = core_->status(); status.role == role_name::leader) {
    const auto commit = std::max(status.commit_index, core_->own_term_index());
    const auto confirmed = core_->confirmed_at();
    age_.observe(commit, std::min(confirmed, now()));
    is_sole_and_current_ = confirmed == time_point::max() && applied_ >= commit;
  }
  const auto current_at = age_.current_at(applied_);
  shared.set_current_at(is_sole_and_current_ ? time_point::max() : current_at);
  // During an installation the log is ahead of the state, so its terms say nothing about it.
  const bool is_complete =
      core_->is_complete(applied_) && (shared.is_complete() || !core_->is_installing());
  if (is_complete == shared.is_complete())
    return;
  shared.set_complete(is_complete);
  if (settings_->completeness_changed)
    settings_->completeness_changed();
}

void raft_peer_state::answer_locally(read wanted) {
  const auto status = core_->status();
  const auto known = std::min(status.commit_index, status.durable_index);
  if (!core_->is_complete(known)) {
    wanted.promise.deliver(to_caf(
        {m::errc::failed,
         "this server's state is incomplete until a leader contacts it (it has applied index " +
             std::to_string(applied_.value) + ", and its log ends at " +
             std::to_string(status.last.index.value) +
             "). If the quorum is lost, keep its data directory: stop the server and run `troupe "
             "data-dir export`"}));
    return;
  }
  ready_reads_.emplace(known, std::move(wanted));
  answer_applied_reads();
}

}  // namespace troupe::actors::raft
