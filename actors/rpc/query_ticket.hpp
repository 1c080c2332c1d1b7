// A ticket names one blocking query, so that CancelQuery can end it.
#pragma once

#include <cstdint>

namespace troupe::actors {

// Unique in the process, and most likely among agents, whose tickets meet at a server. The top bit
// is set, unlike in the HTTP gateway's, which are indexes into its tables. Thread-safe.
std::uint64_t new_query_ticket();

}  // namespace troupe::actors
