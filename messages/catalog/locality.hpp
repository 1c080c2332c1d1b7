// Which instances a caller prefers: one rule for DNS and all proxies.
#pragma once

#include <array>
#include <cstdint>

#include "messages/catalog/catalog.pb.h"

namespace troupe::messages {

enum class proximity : std::uint8_t { zone, region, elsewhere };

inline bool is_located(const Locality& locality) {
  return !locality.region().empty() || !locality.zone().empty();
}

// An instance without a locality is where its node is. One with only a zone is in its node's
// region.
inline proximity proximity_of(const CheckServiceNode& instance, const Locality& caller) {
  const auto& own = instance.service().locality();
  const auto& node = instance.node().locality();
  const auto& there = is_located(own) ? own : node;
  if ((own.region().empty() ? node : own).region() != caller.region())
    return proximity::elsewhere;
  if (!caller.zone().empty() && there.zone() == caller.zone())
    return proximity::zone;
  return caller.region().empty() ? proximity::elsewhere : proximity::region;
}

// Instances by proximity.
class proximity_counts {
 public:
  void add(proximity of) { ++counts_[static_cast<std::size_t>(of)]; }
  std::uint64_t within(proximity radius) const {
    return counts_[0] + (radius == proximity::zone ? 0 : counts_[1]);
  }

 private:
  std::array<std::uint32_t, 3> counts_{};
};

// Traffic stays within the smallest radius of whose instances 70 % are healthy. Below that, the
// rest would take over 1.4 times their usual load.
inline proximity preferred_radius(const proximity_counts& healthy,
                                  const proximity_counts& registered) {
  for (const auto radius : {proximity::zone, proximity::region}) {
    if (healthy.within(radius) > 0 && 10 * healthy.within(radius) >= 7 * registered.within(radius))
      return radius;
  }
  return proximity::elsewhere;
}

}  // namespace troupe::messages
