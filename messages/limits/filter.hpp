// The limits of the filter language.
#pragma once

#include <cstddef>
#include <cstdint>

namespace troupe::messages::limits {

inline constexpr std::size_t filter_bytes_max = std::size_t{16} * 1024;
inline constexpr std::size_t filter_depth_max = 128;
inline constexpr std::size_t filter_regexps_max = 64;  // in one filter: 64 MiB at the worst
inline constexpr std::int64_t filter_regexp_bytes_max = 1
                                                        << 20;  // of one, compiled, with its caches
// Instructions of all of them together: compiling takes some tens of milliseconds at most.
inline constexpr std::size_t filter_regexps_size_max = 100'000;

}  // namespace troupe::messages::limits
