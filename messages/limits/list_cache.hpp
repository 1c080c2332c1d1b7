// The limits of a server's cache of decoded lists. Past them, lists are read from the state.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

// In stored rows read: about 30 service instances.
inline constexpr std::size_t cached_list_cost_min = 128;
// An unused list is dropped after this, at the latest after twice that.
inline constexpr std::chrono::seconds cached_list_unused_min{30};
inline constexpr std::size_t write_journal_bytes_max = std::size_t{512} << 10;  // of each table

}  // namespace troupe::messages::limits
