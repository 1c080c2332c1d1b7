// The bounds of intentions and observed connections. The state machine applies most of them, so a
// change needs a new feature level.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace troupe::messages::intentions {

// An entry that grows by single intentions must still fit one log entry when it is replicated.
inline constexpr std::size_t entry_bytes_max = std::size_t{2} << 20U;

inline constexpr std::size_t observed_rows_max = 50'000;
inline constexpr std::size_t observed_rows_per_destination_max = 2'000;
inline constexpr std::size_t observed_report_rows_max = 4'096;
inline constexpr std::size_t observed_name_bytes_max = 256;

// `troupe intention suggest` turns observed names into intentions, where a wildcard or a namespace
// would mean something else.
inline bool is_observable_name(std::string_view name) {
  return name.size() <= observed_name_bytes_max && std::ranges::none_of(name, [](unsigned char c) {
           return c < 0x20 || c == 0x7f || c == '*' || c == '/';
         });
}

}  // namespace troupe::messages::intentions
