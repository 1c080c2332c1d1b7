// The sizes of the replication protocol. Both sides enforce them, so they cannot change freely.
#pragma once

#include <cstddef>

namespace troupe::actors::peering {

// An exporter sends a batch only while less than both is unacknowledged.
inline constexpr std::size_t window_batches = 256;
inline constexpr std::size_t window_bytes = std::size_t{2} << 20U;

// A batch ends with the instance that takes it past this.
inline constexpr std::size_t batch_bytes = std::size_t{128} << 10U;
// Above the largest batch and the largest summary, and far below a log entry.
inline constexpr std::size_t received_message_bytes = std::size_t{512} << 10U;

// The parts or items of one summary.
inline constexpr std::size_t summary_entries = 32;
// Four levels cover a million items.
inline constexpr int summary_levels = 5;
inline constexpr std::size_t expansions_in_flight = 256;

}  // namespace troupe::actors::peering
