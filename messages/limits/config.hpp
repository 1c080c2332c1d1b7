// The limits of configuration files.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

inline constexpr std::size_t config_file_bytes_max = 16 << 20;  // tens of thousands of services
inline constexpr std::size_t config_files_max = 20'000;         // in one directory

}  // namespace troupe::messages::limits
