// A server that comes back under its own id with an empty disk, or with an older copy of it, has
// forgotten entries that it acknowledged, and whom it voted for. Its leader sends it all again.
// Until it has that, it neither votes nor stands: with its vote, one that lacks acknowledged writes
// could be elected. (Ongaro, 3.8: such a server "cannot safely rejoin with its prior identity".)
#include <algorithm>
#include <string>

#include "actors/raft_peer/raft_core.hpp"
#include "actors/raft_peer/seeded_fault.hpp"

namespace troupe::actors::raft {

using messages::log_index;

bool raft_core::may_vote_or_stand() const {
  // What the only voter lacks, nobody has.
  return !hard_state_.refilling() || (is_only_voter() && !had_other_voters_) ||
         is_seeded(seeded_fault::votes_while_it_is_refilled);
}

// The target may never be committed. Then an entry of a later term is, behind all that was served.
bool raft_core::is_complete(log_index applied) const {
  if (!complete_at_ || applied.value == 0)
    return false;
  return applied >= complete_at_->index ||
         log_.term_at(applied).value_or(log_.snapshot().term) > complete_at_->term;
}

void raft_core::on_read_confirmed(log_index index) {
  if (complete_at_)
    complete_at_->index = std::min(complete_at_->index, index);
  else
    complete_at_ = {index, {hard_state_.term()}};
}

bool raft_core::contradicts_committed(const messages::RaftMessage& message) const {
  const auto contradicts = [this](std::uint64_t index, std::uint64_t in_term) {
    if (index == 0 || index > commit_index_.value)
      return false;
    const auto own = log_.term_at({index});
    return own ? own->value != in_term : in_term > log_.snapshot().term.value;
  };
  if (message.to() != options_.self.value)
    return false;
  const auto& install = message.install_snapshot();
  if (message.has_install_snapshot() && install.term() >= hard_state_.term())
    return contradicts(install.last_index(), install.last_term());
  const auto& append = message.append_entries();
  if (!message.has_append_entries() || append.term() < hard_state_.term())
    return false;
  return contradicts(append.prev_log_index(), append.prev_log_term()) ||
         std::ranges::any_of(append.entries(), [&](const auto& entry) {
           return contradicts(entry.index(), entry.term());
         });
}

// Of a leader of the present term, which knows how much this server has acknowledged to it.
void raft_core::note_loss(log_index acknowledged) {
  // The leader is one, though it may first send a configuration in which this server votes alone.
  had_other_voters_ = true;
  // A server that is new cannot be told from one whose disk is: being filled does neither harm. Who
  // has voted to begin a datacenter has lost nothing.
  const bool is_blank = log_.last().index.value == 0 && !hard_state_.has_first_servers();
  if (hard_state_.refilling() || (acknowledged <= log_.last().index && !is_blank))
    return;
  complete_at_.reset();
  hard_state_.set_refilling(true);
  save_hard_state();
}

// All that it ever acknowledged was in this leader's log when the message was sent, or will never
// be committed.
void raft_core::end_refilling_if_whole(const std::string& from,
                                       const messages::AppendEntries& request, log_index match) {
  // A leader of an earlier version does not say where its log ends.
  const log_index whole{std::max(request.last_log_index(), request.leader_commit())};
  if (match < whole || match.value == 0)
    return;
  if (!complete_at_)
    complete_at_ = {match, {request.term()}};
  if (!hard_state_.refilling())
    return;
  hard_state_.clear_refilling();
  if (hard_state_.voted_for().empty())  // it may have voted in this term, and forgotten it
    hard_state_.set_voted_for(from);
  save_hard_state();
}

}  // namespace troupe::actors::raft
