// The limits of change streams.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

inline constexpr std::size_t recent_changes_max = 16'384;  // changes that who follows lives on
inline constexpr std::size_t recent_changes_bytes_max = std::size_t{4} << 20;

}  // namespace troupe::messages::limits
