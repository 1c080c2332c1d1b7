// What a caller of service discovery sees: a node is out while the leader takes it for failed, or
// has excluded it.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace troupe::gossip_scale {

struct discovery_figures {
  std::vector<double> exclusion_s;  // from each fault until its node was out
  std::uint64_t faults = 0;
  std::uint64_t changes = 0;         // moments at which any node went out
  std::uint64_t false_failures = 0;  // times that the leader took a healthy node for failed
  double healthy_node_s = 0;
  double wrongly_excluded_node_s = 0;

  void add(const discovery_figures& other);
  double wrongly_excluded_percent() const {
    return healthy_node_s > 0 ? 100 * wrongly_excluded_node_s / healthy_node_s : 0;
  }
};

class discovery_meter {
 public:
  struct node_state {
    bool is_faulty = false;
    bool is_failed = false;
    bool is_excluded = false;

    bool is_out() const { return is_failed || is_excluded; }
  };

  explicit discovery_meter(std::uint32_t members) : nodes_(members) {}

  void set(std::uint32_t member, bool node_state::*field, bool value, double now_s);
  bool has_seen_all_faults() const { return found_.exclusion_s.size() == found_.faults; }
  discovery_figures finish(double now_s);

 private:
  struct node {
    node_state state;
    double changed_s = 0;
    std::optional<double> fault_s;  // of a fault that discovery does not show yet
  };

  void count_time(node& one, double now_s);

  std::vector<node> nodes_;
  discovery_figures found_;
  double last_change_s_ = -1;
};

}  // namespace troupe::gossip_scale
