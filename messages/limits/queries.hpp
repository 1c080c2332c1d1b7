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

}  // namespace troupe::messages::limits
