// The limits of atomic KV changes and of KV history.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr std::size_t kv_change_keys_max = 50'000;
// Of a request; the rest of a log entry is for its author.
inline constexpr std::size_t kv_apply_bytes_max = std::size_t{4095} << 10;
// Keys, old values and new values of one change or diff.
inline constexpr std::size_t kv_change_bytes_max = std::size_t{16} << 20;
inline constexpr std::size_t kv_change_message_bytes_max = 1024;

inline constexpr std::size_t kv_tracked_prefixes_max = 256;
inline constexpr std::size_t kv_tracked_prefix_bytes_max = 256;
// A purge removes it all in one apply.
inline constexpr std::size_t kv_history_bytes_max = std::size_t{128} << 20;
inline constexpr std::size_t kv_history_bytes_min = 1024;
inline constexpr std::size_t kv_history_page_max = 1000;
inline constexpr std::size_t kv_history_listed_keys_max = 100;

inline constexpr std::size_t kv_watches_max = 1024;
inline constexpr std::size_t kv_watched_services_max = 64;

// Of plain writes under one prefix, so that they cannot displace the timeline's failures.
inline constexpr int kv_timeline_burst = 60;
inline constexpr auto kv_timeline_interval = 1min;

}  // namespace troupe::messages::limits
