// How far one follower's log is known to agree with the leader's, and what may be sent to it next.
//
// Probing: where the logs agree is not known; one message with entries is under way at a time, and
// if it is lost, the answer to a heartbeat stands in for its answer. Replicating: it is known;
// messages follow one another without waiting for answers, a bounded number of them. A lost message
// shows as a refusal of a later one, or of the next heartbeat, and leads back to probing.
// Installing: it needs entries that were cut off and is sent a snapshot instead, a piece at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "actors/raft_peer/half_duty.hpp"
#include "actors/raft_peer/send_window.hpp"
#include "actors/runtime/elapsed_clock.hpp"
#include "messages/ids.hpp"

namespace troupe::actors::raft {

class follower_progress {
 public:
  using time_point = elapsed_clock::time_point;

  // `next`: the leader's guess, the entry after its own last one.
  follower_progress(messages::log_index next, send_window window) : next_(next), window_(window) {}

  // Decreases only if the follower has lost entries.
  messages::log_index match_index() const { return match_; }
  messages::log_index next_index() const { return next_; }
  // The newest leader's send time that the follower echoed; min(): none yet.
  time_point echoed_send_time() const { return echoed_send_time_; }
  // When its newest response arrived; min(): none yet.
  time_point last_response() const { return last_response_; }
  std::uint64_t echoed_read_round() const { return echoed_read_round_; }

  // Whether a message with entries may be sent now.
  bool may_send(std::size_t in_flight_max, time_point now) const {
    if (transfer_)
      return false;
    if (!replicating_)
      return !probe_under_way_;
    return in_flight_.size() < in_flight_max && in_flight_bytes() < window_bytes(now) &&
           !duty_.is_paused(now);
  }
  std::size_t window_bytes(time_point now) const { return window_.bytes(now); }
  // Committed entries have yet to be sent to it, and not because they wait for its disk.
  bool needs_bandwidth(messages::log_index committed, std::size_t in_flight_max) const {
    return transfer_ || (replicating_ && next_ <= committed &&
                         (in_flight_.size() < in_flight_max || in_flight_.front().bytes > 0));
  }
  // Before and after sending: whether it leaves half of a full link to such a follower.
  void yield_bandwidth(bool yields, time_point now);

  // A message whose last entry has this index has been sent. Heartbeats do not count.
  void sent(messages::log_index last_sent, std::size_t bytes, time_point now);
  // A message said that so much is committed.
  void told(messages::log_index committed) {
    told_committed_ = std::max(told_committed_, committed);
  }
  // Its state lags for no reason but that nobody told it: its readers wait for that.
  bool must_hear_of(messages::log_index committed) const {
    return replicating_ && in_flight_.empty() && match_ > told_committed_ &&
           committed > told_committed_;
  }
  // The follower spoke in the leader's term, whether it agreed or not.
  void echoed(time_point send_time, std::uint64_t read_round, time_point now);
  // What of log_vocabulary it knows; unset: it has not answered yet.
  std::optional<unsigned> vocabulary() const { return vocabulary_; }
  void knows(unsigned vocabulary) { vocabulary_ = vocabulary; }
  // It has reported that it is not refilling, so it would take part in an election.
  bool can_vote() const { return can_vote_; }
  void set_can_vote(bool can_vote) { can_vote_ = can_vote; }
  // The logs agree up to here.
  void accepted(messages::log_index match, time_point now);
  // They do not agree at `refused_prev`, but may at the entry before `hint`. False: an answer that
  // was overtaken by later ones; nothing changed.
  bool refused(messages::log_index refused_prev, messages::log_index hint);
  // It has lost what it had acknowledged; the logs may agree at the entry before `hint`.
  void lost_entries(messages::log_index hint);

  // -- installing ----------------------------------------------------------

  bool is_installing() const { return transfer_.has_value(); }
  // `number` differs from that of every other transfer of this leader.
  void begin_snapshot(std::uint64_t number) {
    transfer_ = snapshot_transfer{};
    transfer_->number = number;
  }
  std::uint64_t transfer_number() const { return transfer_->number; }
  std::uint64_t transfer_offset() const { return transfer_->offset; }
  // Whether the next piece may be sent, or the last one again. Only the response to a later message
  // shows a loss; a copy of a piece that is merely slow would fill the link further.
  bool may_send_piece(std::chrono::nanoseconds timeout) const {
    return !transfer_->under_way || echoed_send_time_ >= transfer_->sent_at + timeout;
  }
  // From the first stored piece until it has reached the newest entries: if the log were cut now,
  // it would need the next snapshot too.
  bool is_recovering() const { return is_recovering_; }
  void recovered() { is_recovering_ = false; }
  void piece_sent(time_point now);
  // The follower has all before this offset. False: of another transfer.
  bool piece_stored(std::uint64_t number, std::uint64_t next_offset);
  // It has what the snapshot stands for, or needs none any more.
  void end_snapshot();

 private:
  struct snapshot_transfer {
    std::uint64_t number = 0;
    std::uint64_t offset = 0;
    bool under_way = false;  // a piece that is not answered yet
    time_point sent_at;
  };

  struct sent_message {
    messages::log_index last;
    time_point sent_at;
    std::size_t bytes = 0;  // 0 once it is known to have arrived
  };

  std::size_t in_flight_bytes() const;

  messages::log_index match_{};
  messages::log_index next_;
  send_window window_;
  half_duty duty_;
  bool is_recovering_ = false;
  messages::log_index told_committed_{};
  bool can_vote_ = false;
  bool replicating_ = false;
  bool probe_under_way_ = false;
  std::deque<sent_message> in_flight_;  // replicating: those that are not acknowledged yet
  std::optional<snapshot_transfer> transfer_;
  time_point echoed_send_time_ = time_point::min();
  time_point last_response_ = time_point::min();
  std::uint64_t echoed_read_round_ = 0;
  std::optional<unsigned> vocabulary_;
};

}  // namespace troupe::actors::raft
