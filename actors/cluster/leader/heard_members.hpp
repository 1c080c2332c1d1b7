// What this server has heard of the pool's members since it started. Pure.
//
// A server that has just started does not know who is there: a node that it has not heard of yet is
// none that left. Others may be restarting as well, or there is no way to them for a while.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "messages/gossip/gossip.pb.h"

namespace troupe::actors {

enum class hearsay : std::uint8_t {
  present,    // it came, or changed
  failed,     // or it was never heard of, and would have been by now
  gone,       // it left, or was forgotten
  too_early,  // it was not heard of yet
};

struct hearing_options {
  // Who meets one member hears of all. A server that meets nobody may be the one that is cut off.
  std::chrono::nanoseconds silence_after_meeting = std::chrono::seconds{3};
  std::chrono::nanoseconds silence_max = std::chrono::seconds{10};       // from the start on
  std::chrono::nanoseconds silence_is_absence = std::chrono::hours{72};  // reconnect_timeout
  // A restored catalog may list the nodes of another cluster, which will never be heard of.
  std::chrono::nanoseconds silence_after_restore = std::chrono::seconds{30};
};

class heard_members {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  heard_members(hearing_options options, std::string self, time_point start)
      : options_(options),
        self_(std::move(self)),
        start_(start),
        silence_tells_at_(start + options.silence_max) {}

  void take(const messages::MemberEvent& event, time_point now);
  void on_restore(time_point now) {
    restored_nodes_gone_at_ = now + options_.silence_after_restore;
  }
  // Of a node that the pool does not list.
  hearsay of(const std::string& name, time_point now) const;
  bool is_present(const std::string& name) const;
  // When the silence of nodes begins to mean something, or more after a restore; max(): it does.
  time_point next_change(time_point now) const;

 private:
  struct news {
    hearsay what = hearsay::present;
    time_point at;
  };

  hearing_options options_;
  std::string self_;
  time_point start_;
  time_point silence_tells_at_;
  time_point restored_nodes_gone_at_ = time_point::max();
  std::map<std::string, news> latest_;                     // by name
  std::deque<std::pair<time_point, std::string>> reaped_;  // earliest first
};

}  // namespace troupe::actors
