// Whether a follower's state is so far behind the leader's that reads should not wait for it. The
// measure is time, because the number of entries says nothing about their size.
#pragma once

#include <chrono>

#include "actors/runtime/elapsed_clock.hpp"
#include "messages/ids.hpp"

namespace troupe::actors::raft {

class apply_lag {
 public:
  // Well above the lag of a busy follower, whose reads would only add to the leader's load.
  static constexpr std::chrono::seconds tolerated{2};

  // For each message from the leader. Times how long it takes to apply what was committed at one
  // moment, and then starts over.
  void observe(messages::log_index leader_commit, messages::log_index applied,
               elapsed_clock::time_point now) {
    const bool is_late = now - since_ > tolerated;
    if (applied < target_) {
      is_behind_ = is_behind_ || is_late;
      return;
    }
    is_behind_ = is_behind_ && is_late;
    target_ = leader_commit;
    since_ = now;
  }

  bool is_behind() const { return is_behind_; }

 private:
  messages::log_index target_{};
  elapsed_clock::time_point since_;
  bool is_behind_ = false;
};

}  // namespace troupe::actors::raft
