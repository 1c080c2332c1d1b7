// The limits of network coordinates in the catalog.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr auto coordinate_send_interval_min = 15s;  // of one agent
inline constexpr int coordinate_sends_per_second = 64;     // of all agents: they slow down above
// What goes into one entry of the log, and how many such entries a batch has; more is dropped, and
// comes again with the next round.
inline constexpr std::size_t coordinate_batch_updates_max = 128;
inline constexpr std::size_t coordinate_batch_entries_max = 5;
inline constexpr auto coordinate_batch_interval = 5s;

}  // namespace troupe::messages::limits
