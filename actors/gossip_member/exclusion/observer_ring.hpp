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

// Empty if `subject` is not on the ring.
template <class Ring>
std::vector<ring_position> observers_of(const Ring& ring, ring_position subject) {
  std::vector<ring_position> found;
  auto next = ring.find(subject);
  while (next != ring.end() && found.size() < observers_per_node &&
         found.size() + 1 < ring.size()) {
    if (next == ring.begin())
      next = ring.end();
    found.push_back((--next)->first);
  }
  return found;
}

}  // namespace troupe::actors::gossip::exclusion
