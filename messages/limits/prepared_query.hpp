// The limits of prepared queries.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

// Longer names are no query's; every shorter start of a name may be a template's.
inline constexpr std::size_t query_name_bytes_max = 1024;
inline constexpr std::size_t query_regexp_groups_max = 64;                     // of a template
inline constexpr std::size_t query_rendered_bytes_max = std::size_t{1} << 20;  // of its texts

}  // namespace troupe::messages::limits
