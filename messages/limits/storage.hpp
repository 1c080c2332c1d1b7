// The limits of the data directory and snapshots.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr std::size_t log_map_bytes = std::size_t{16} << 20;  // beyond the file's size
inline constexpr int lmdb_readers_max = 512;

inline constexpr std::uint64_t snapshot_bytes_max = std::uint64_t{16} << 30;  // packed
inline constexpr std::size_t snapshot_piece_bytes_max = 1 << 20;  // of one, in a message
inline constexpr std::size_t snapshots_under_way_max = 4;         // saved from one server at once
inline constexpr auto snapshot_unused_max = 1min;  // whoever fetches no more is gone by then
// So long an agent goes on with a restore that comes no further: longer than an election takes.
inline constexpr auto snapshot_restore_patience = 2min;

}  // namespace troupe::messages::limits
