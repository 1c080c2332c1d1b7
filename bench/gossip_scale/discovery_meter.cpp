#include "bench/gossip_scale/discovery_meter.hpp"

#include <utility>

namespace troupe::gossip_scale {

void discovery_figures::add(const discovery_figures& other) {
  exclusion_s.insert(exclusion_s.end(), other.exclusion_s.begin(), other.exclusion_s.end());
  faults += other.faults;
  changes += other.changes;
  false_failures += other.false_failures;
  healthy_node_s += other.healthy_node_s;
  wrongly_excluded_node_s += other.wrongly_excluded_node_s;
}

void discovery_meter::set(std::uint32_t member, bool node_state::*field, bool value, double now_s) {
  auto& one = nodes_[member];
  count_time(one, now_s);
  const auto before = one.state;
  one.state.*field = value;
  if (!one.state.is_faulty) {
    one.fault_s.reset();
    found_.false_failures += one.state.is_failed && !before.is_failed;
  } else if (!before.is_faulty) {
    one.fault_s = now_s;
    ++found_.faults;
  }
  if (!one.state.is_out())
    return;
  if (const auto began = std::exchange(one.fault_s, std::nullopt))
    found_.exclusion_s.push_back(now_s - *began);
  if (!before.is_out() && std::exchange(last_change_s_, now_s) < now_s)
    ++found_.changes;
}

discovery_figures discovery_meter::finish(double now_s) {
  for (auto& one : nodes_)
    count_time(one, now_s);
  return found_;
}

void discovery_meter::count_time(node& one, double now_s) {
  const double passed = now_s - std::exchange(one.changed_s, now_s);
  if (one.state.is_faulty)
    return;
  found_.healthy_node_s += passed;
  if (one.state.is_out())
    found_.wrongly_excluded_node_s += passed;
}

}  // namespace troupe::gossip_scale
