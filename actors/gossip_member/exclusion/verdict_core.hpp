// The leader's part: decides from the observers' reports which nodes are unresponsive. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/gossip_member/exclusion/observer_ring.hpp"
#include "messages/gossip/exclusion_timing.hpp"

namespace troupe::actors::gossip::exclusion {

inline constexpr std::chrono::milliseconds decision_interval{25};
inline constexpr std::size_t reports_min = 2;

struct verdict {
  std::string node;
  std::size_t reports = 0;  // the most that it has had
  std::size_t observers = 0;
  std::chrono::nanoseconds hold{0};  // how long it must respond before it returns
  time_point confirmed{};
  std::vector<ring_position> witnesses = {};  // its observers when it was made
  bool responds = false;                      // only the hold keeps it out
};

class verdict_core {
 public:
  explicit verdict_core(messages::exclusion_timing timing) : timing_(timing) {}

  void set_timing(messages::exclusion_timing timing) { timing_ = timing; }
  // A verdict outlives the node's place on the ring.
  void set_member(const std::string& node, bool is_on_ring);
  void on_report(std::string_view observer, observer_report report, time_point now);
  // A verdict of the previous leader. It stands until the observers have had time to report here.
  void adopt(const std::string& node, time_point now);
  // Forgets all but the members.
  void reset();

  struct changes {
    std::vector<verdict> unresponsive;
    std::vector<std::string> returned;
    bool holds = false;  // a node has begun or ceased to respond during its verdict
  };
  // Call it every decision_interval, unless is_idle().
  changes decide(time_point now);
  bool is_idle() const { return reports_.empty() && verdicts_.empty(); }
  const std::map<ring_position, verdict>& verdicts() const { return verdicts_; }

 private:
  struct stored_report {
    observer_report report;
    time_point expires;
  };
  // A node that at least two others report.
  struct suspect {
    std::vector<ring_position> reporters;
    time_point since;
    bool is_silent = true;                                    // it does not reach the leader either
    std::optional<std::chrono::nanoseconds> agreed_for = {};  // how long it has had a quorum
  };
  struct penalty {
    std::chrono::nanoseconds hold{0};
    time_point expires;
  };

  void find_suspects(time_point now);
  bool is_silent(ring_position node) const;
  bool has_quorum(ring_position node) const;
  bool is_withdrawn(ring_position node) const;
  std::size_t trusted_reports(ring_position node) const;
  std::vector<verdict> add_verdicts(time_point now);
  std::vector<std::string> end_verdicts(time_point now);

  messages::exclusion_timing timing_;
  std::map<ring_position, std::string> ring_;
  std::map<ring_position, stored_report> reports_;  // by observer
  std::map<ring_position, suspect> suspects_;
  std::map<ring_position, verdict> verdicts_;
  std::map<ring_position, penalty> penalties_;
  time_point last_decision_{};
};

}  // namespace troupe::actors::gossip::exclusion
