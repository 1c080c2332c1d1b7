// The leader's part in comparing the servers' states. It is shown every server's status once a
// round, and says what to propose. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "actors/cluster/autopilot/autopilot_core.hpp"
#include "messages/command.pb.h"

namespace troupe::actors::autopilot {

class state_check_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  using duration = std::chrono::nanoseconds;

  // For one leadership. `interval` 0: states are not compared.
  state_check_core(duration interval, time_point now);

  std::optional<messages::Command> next(const judged_facts& facts, time_point now);
  // The check that next() asked for was committed at this index.
  void started(std::uint64_t index, time_point now);

  // By the last comparison, until that server restarts.
  bool has_diverged(const server_facts& server) const;
  std::uint64_t comparisons() const { return comparisons_; }

 private:
  std::optional<messages::Command> conclude(const judged_facts& facts, time_point now);

  duration interval_;
  time_point due_;
  std::uint64_t pending_index_ = 0;
  time_point pending_since_;
  messages::StateVerdict verdict_;
  std::uint64_t comparisons_ = 0;
};

}  // namespace troupe::actors::autopilot
