// Infers from the failure detector's counters that this member's gossip traffic is blocked. Pure.
#pragma once

#include "actors/gossip_member/swim/swim_core.hpp"

namespace troupe::actors::gossip {

class reachability {
 public:
  // Each is set by the update in which it shows anew.
  struct findings {
    bool needed_tcp = false;      // one probe; either side may be at fault
    bool is_udp_blocked = false;  // several in a row, or it does not receive its own pings
    bool is_suspected = false;    // again and again
  };

  findings update(const swim::swim_counters& counters, swim::time_point now) {
    constexpr int repeats_min = 4;
    constexpr std::chrono::seconds suspicion_gap_max{45};  // more than a push/pull interval
    findings found;
    if (std::exchange(rescues_, counters.stream_rescues) != counters.stream_rescues) {
      // It may include a probe that is still running.
      const auto acked = counters.probes - counters.failed_probes - counters.stream_rescues;
      if (acked > acked_ + 1) {
        acked_ = acked;
        rescues_in_a_row_ = 0;
      }
      found.needed_tcp = true;
      found.is_udp_blocked = ++rescues_in_a_row_ >= repeats_min;
    }
    // A probe without an ack does not end until this member has received a ping from itself.
    if (std::exchange(probes_, counters.probes) != counters.probes)
      unanswered_own_pings_ = 0;
    // Each suspicion that runs out takes such a ping too, so one slow probe may see many.
    const bool is_heard =
        std::exchange(heard_, counters.own_pings_heard) != counters.own_pings_heard;
    if (is_heard)
      unanswered_own_pings_ = 0;
    if (std::exchange(own_pings_, counters.own_pings) != counters.own_pings && !is_heard) {
      if (unanswered_own_pings_++ == 0)
        first_own_ping_ = now;
      if (unanswered_own_pings_ >= repeats_min && now - first_own_ping_ > std::chrono::seconds{5})
        found.is_udp_blocked = true;
    }
    if (std::exchange(refutations_, counters.refutations) != counters.refutations &&
        now - refuted_at_ > std::chrono::seconds{1}) {  // a burst has one cause
      if (now - std::exchange(refuted_at_, now) > suspicion_gap_max)
        recent_refutations_ = 0;
      found.is_suspected = ++recent_refutations_ >= repeats_min;
    }
    return found;
  }

 private:
  std::uint64_t rescues_ = 0;
  std::uint64_t acked_ = 0;
  int rescues_in_a_row_ = 0;
  std::uint64_t probes_ = 0;
  std::uint64_t own_pings_ = 0;
  std::uint64_t heard_ = 0;
  int unanswered_own_pings_ = 0;
  swim::time_point first_own_ping_;
  std::uint64_t refutations_ = 0;
  swim::time_point refuted_at_;
  int recent_refutations_ = 0;
};

}  // namespace troupe::actors::gossip
