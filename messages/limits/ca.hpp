// The limits of leaf certificates.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr double csr_per_second_default = 50;         // CSRMaxPerSecond
inline constexpr auto csr_wait_max = 500ms;                  // for a turn to be signed; Consul's
inline constexpr std::size_t leaf_service_bytes_max = 1024;  // it travels in each TLS handshake
inline constexpr std::size_t leaf_cache_bytes_max = std::size_t{64} << 20;  // 10,000 take 20 MB
// Of one agent: fewer than a server lets wait at the default rate, so a burst is slowed, not
// refused.
inline constexpr std::size_t leaf_requests_in_flight_max = 16;
inline constexpr std::size_t leaf_requests_queued_max = 512;  // 10 s at the default rate

}  // namespace troupe::messages::limits
