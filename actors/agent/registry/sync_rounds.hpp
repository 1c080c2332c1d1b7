// Anti-entropy's rounds of commands to the catalog: the progress and the outcome of the present
// one. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "actors/agent/registry/anti_entropy_core.hpp"
#include "actors/agent/registry/joined_steps.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

class sync_rounds {
 public:
  // With everything that is out of sync.
  void begin(const local_state& state, const messages::Node& node, std::uint64_t tag_fence);
  const std::vector<sync_step>& steps() const { return round_.steps; }
  bool with_acls() const { return round_.with_acls; }

  // The next command, which is in flight from now on. None if too many are.
  std::optional<step_group> take_next();
  // Another request that the round waits for.
  void add_request() { ++round_.under_way; }
  void end_request() { --round_.under_way; }
  void retry_separately(const step_group& group);
  void note_refusal() { round_.outcome = std::max(round_.outcome, send_outcome::refused); }
  void note_failure(const messages::failure& why);

  // False while a request is in flight.
  bool try_end();
  send_outcome outcome() const { return round_.outcome; }
  const messages::failure& why_failed() const { return round_.why; }
  bool needs_another() const {
    return round_.needs_second_round && round_.outcome == send_outcome::done;
  }

  // Rounds are numbered from 1.
  std::uint64_t next() const { return begun_ + 1; }
  std::uint64_t last_ended() const { return sending_now_ ? begun_ - 1 : begun_; }

 private:
  struct sending {
    std::vector<sync_step> steps;
    std::deque<step_group> left;
    std::size_t under_way = 0;
    send_outcome outcome = send_outcome::done;
    messages::failure why = {};  // of send_outcome::failed
    bool with_acls = false;
    bool needs_second_round = false;
  };

  sending round_;
  std::uint64_t begun_ = 0;
  bool sending_now_ = false;
};

}  // namespace troupe::actors
