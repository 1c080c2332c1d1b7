// The limits of the KV store.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr std::size_t kv_key_bytes_max = std::size_t{16} * 1024;
inline constexpr auto kv_ttl_min = 1s;
inline constexpr auto kv_ttl_max = 87'600h;  // ten years; an end has to fit into 64 bits of ns
inline constexpr std::size_t key_ends_at_once = 256;  // deletions under way when many are over
inline constexpr auto key_end_retry_min = 100ms;
inline constexpr auto key_end_retry_max = 10s;
inline constexpr auto tombstone_ttl = 15min;
inline constexpr auto tombstone_granularity = 30s;

}  // namespace troupe::messages::limits
