// The bounds and timing of peering connections; deploy/docs/reference/limits.md lists them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace troupe::actors::peering {

inline constexpr std::uint32_t protocol_version = 1;

namespace limits {

using namespace std::chrono_literals;

inline constexpr std::size_t peering_hello_bytes_max = std::size_t{32} << 10U;
inline constexpr std::size_t peering_frame_bytes_max = std::size_t{2} << 20U;
inline constexpr std::size_t peering_unsent_bytes_max = std::size_t{64} << 20U;
inline constexpr std::size_t peering_handshakes_max = 256;
inline constexpr std::size_t peering_relays_max = 1024;

inline constexpr std::chrono::seconds peering_connect_timeout = 3s;
inline constexpr std::chrono::seconds peering_handshake_timeout = 10s;
inline constexpr std::chrono::seconds peering_heartbeat_interval = 2s;
inline constexpr std::chrono::seconds peering_silence_timeout = 12s;
// A long path, or timeouts in a row, multiply the three timeouts above by up to this.
inline constexpr int peering_timeout_factor = 3;
inline constexpr std::chrono::hours peering_token_ttl = 7 * 24h;

}  // namespace limits

}  // namespace troupe::actors::peering
