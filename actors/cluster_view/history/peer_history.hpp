// Decides which history of a peered cluster to import from. A peer's servers cannot be surveyed:
// only its leaders connect. Pure; README.md has the rules.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "messages/cluster/history.hpp"

namespace troupe::actors::history {

struct peer_position {
  messages::history_id of;  // no cluster: the peer runs 0.12.0
  std::uint64_t claim = 0;
  messages::log_mark log;
};

// Whether a leader at `next` may have all that the one at `known` had.
bool continues(const peer_position& known, const peer_position& next);

class peer_history {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit peer_history(const peer_position& stored = {}) : known_(stored) {}

  // Of a new connection. `is_connected`: the former one is still open.
  bool admit(const peer_position& from, bool is_connected, time_point now);
  // Over the admitted connection.
  void heard(const peer_position& from, time_point now);
  const peer_position& known() const { return known_; }

 private:
  struct rival {
    peer_position at;
    time_point first_seen;
    bool ran_beside = false;
  };

  bool is_same_rival(const peer_position& one, const peer_position& other) const;

  peer_position known_;
  std::vector<rival> rivals_;  // the oldest first
  std::optional<peer_position> left_;
};

}  // namespace troupe::actors::history
