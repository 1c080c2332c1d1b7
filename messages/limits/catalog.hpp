// The limits of catalog rows.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

inline constexpr std::size_t meta_pairs_max = 64;
inline constexpr std::size_t meta_key_bytes_max = 128;
inline constexpr std::size_t meta_value_bytes_max = 512;

}  // namespace troupe::messages::limits
