// The limits of KV quotas.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

inline constexpr std::size_t kv_quotas_max = 4096;
inline constexpr std::size_t kv_quota_prefix_bytes_max = 256;

}  // namespace troupe::messages::limits
