// Which node observes which: all are placed on a ring by a hash of their names, and each observes
// its successors.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::actors::gossip::exclusion {

using time_point = std::chrono::steady_clock::time_point;
using ring_position = std::uint64_t;

// The gossip tag of the members that are on the ring.
inline constexpr auto observer_tag = "troupe_observer";
// Its value. Agents before 0.14.0 have "1", and neither send nor understand alerts.
inline constexpr auto observer_version = "2";
inline constexpr std::size_t observers_per_node = 6;
// With former subjects, which are still reported for a while.
inline constexpr std::size_t subjects_max = 2 * observers_per_node;
// A report that names any node is repeated, for a new leader and so that it can expire.
inline constexpr std::chrono::seconds report_interval{1};
inline constexpr std::chrono::milliseconds report_lifetime{3500};

struct observer_report {
  std::uint64_t sequence = 0;
  std::vector<ring_position> unresponsive;
};

ring_position position_of(std::string_view node);

// `ring` is a map by position. `take` gets its entries, and returns false to skip one.
template <class Ring, class Take>
void for_each_subject(const Ring& ring, ring_position observer, Take take) {
  auto next = ring.upper_bound(observer);
  std::size_t taken = 0;
  for (auto left = ring.size(); left > 0 && taken < observers_per_node; --left, ++next) {
    if (next == ring.end())
      next = ring.begin();
    if (next->first != observer && take(*next))
      ++taken;
  }
}

// As for_each_subject(), in the other direction.
template <class Ring, class Take>
void for_each_observer(const Ring& ring, ring_position subject, Take take) {
  auto next = ring.lower_bound(subject);
  std::size_t taken = 0;
  for (auto left = ring.size(); left > 0 && taken < observers_per_node; --left) {
    if (next == ring.begin())
      next = ring.end();
    --next;
    if (next->first != subject && take(*next))
      ++taken;
  }
}

// Empty if `subject` is not on the ring.
template <class Ring>
std::vector<ring_position> observers_of(const Ring& ring, ring_position subject) {
  std::vector<ring_position> found;
  if (ring.contains(subject))
    for_each_observer(ring, subject, [&](const auto& entry) {
      found.push_back(entry.first);
      return true;
    });
  return found;
}

}  // namespace troupe::actors::gossip::exclusion
