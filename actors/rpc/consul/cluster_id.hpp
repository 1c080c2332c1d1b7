// Consul's servers report no cluster ID, so they all count as one cluster.
#pragma once

#include <cstdint>

namespace troupe::actors::consul {

inline constexpr std::uint64_t consul_cluster_id = 0x636f6e73756c;

}  // namespace troupe::actors::consul
