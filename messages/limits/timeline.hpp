// The limits of the timeline.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

inline constexpr std::size_t timeline_entries_max = 10'000;  // then the oldest goes; 4 MB
inline constexpr std::size_t timeline_text_bytes_max = 256;  // of a check's output: its beginning
inline constexpr int timeline_lines_per_second = 100;        // in the log; more are counted there

}  // namespace troupe::messages::limits
