// Decides in which order servers stop, so that the leader is known to hold every acknowledged
// write. Pure.
//
// First, followers stop until the others are no quorum without the leader. If it still leads after
// that, every later commit enters its log, so an unchanged last term shows that it made them all.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "messages/result.hpp"

namespace troupe::agent::migrate {

struct fence_view {
  // Read in this order.
  std::set<std::string> running;    // the other servers
  std::set<std::string> voters;     // without the leader
  std::uint64_t last_log_term = 0;  // of the leader
};

struct fence_step {
  std::vector<std::string> stop;
  bool confirms = false;  // check with a quorum that it leads, and then call on_confirmed()

  bool is_fenced() const { return stop.empty() && !confirms; }
};

class fence_core {
 public:
  explicit fence_core(const fence_view& first)
      : running_(first.running), term_(first.last_log_term) {}

  messages::result<fence_step> next(const fence_view& now) {
    if (now.last_log_term != term_)
      return messages::failure{messages::errc::conflict, "the leadership has moved"};
    for (const auto& name : now.running) {
      if (!running_.contains(name))
        return messages::failure{
            messages::errc::conflict,
            "the server " + name +
                " has started meanwhile; keep its service manager from restarting it"};
    }
    // Autopilot may remove stopped servers, which lowers the quorum.
    const auto quorum = (std::ssize(now.voters) + 1) / 2 + 1;
    const auto votes = [&](const std::string& name) { return now.voters.contains(name); };
    is_confirmed_ = is_confirmed_ && std::ranges::count_if(running_, votes) < quorum;
    running_ = now.running;
    fence_step step;
    auto kept = is_confirmed_ ? 0 : quorum - 1;
    for (const auto& name : running_) {
      if (!votes(name) || kept-- <= 0)
        step.stop.push_back(name);
    }
    step.confirms = step.stop.empty() && !is_confirmed_;
    return step;
  }

  void on_confirmed() { is_confirmed_ = true; }

 private:
  std::set<std::string> running_;
  std::uint64_t term_;
  bool is_confirmed_ = false;
};

}  // namespace troupe::agent::migrate
