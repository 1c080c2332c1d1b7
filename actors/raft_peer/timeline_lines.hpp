// What the log says of the timeline: a line for each entry that is new to this server, and no more
// a second than somebody can read. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "messages/catalog/timeline.pb.h"

namespace troupe::actors::raft {

class timeline_lines {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // Entries up to this index may have been told before this server was started.
  explicit timeline_lines(std::uint64_t told_up_to = 0) : told_up_to_(told_up_to) {}

  std::vector<std::string> of(const std::vector<messages::TimelineEntry>& entries, time_point now,
                              std::int64_t unix_now_ns);

 private:
  std::uint64_t told_up_to_;
  std::chrono::seconds second_{-1};
  int lines_ = 0;  // in that second
};

}  // namespace troupe::actors::raft
