// The limits of transactions.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

inline constexpr std::size_t txn_operations_max = 128;
// Of all that its operations read, so that any server may pass it on in one frame of a link.
inline constexpr std::size_t txn_result_bytes_max = std::size_t{63} << 20;

}  // namespace troupe::messages::limits
