// The limits of blocking queries and shared responses.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

// -- blocking queries --------------------------------------------------------

inline constexpr std::size_t waiting_queries_max = 200'000;  // of one reader actor; 1 kB each

// -- answers that many ask for -------------------------------------------------

// Many are asked only once.
inline constexpr std::size_t shared_questions_max = 8192;  // of each io_thread
inline constexpr auto shared_answer_unused_min =
    15s;  // then it goes, at the latest after twice that
// Inflated. Rows of the catalog shrink to a sixteenth, and so fit a frame of a link.
inline constexpr std::size_t encoded_answer_bytes_max = std::size_t{1} << 30;

// -- deltas ----------------------------------------------------------------------

// A smaller list gets deltas only once it has changed, so idle watches cost no memory for them.
inline constexpr std::size_t delta_list_bytes_min = std::size_t{16} << 10;
// Earlier versions of one list that a server knows, and their rows, of 8 bytes each.
inline constexpr std::size_t delta_history_max = 32;
inline constexpr std::size_t delta_history_rows_max = 400'000;
inline constexpr std::size_t held_lists_max = 8192;  // of each router

}  // namespace troupe::messages::limits
