// The limits of user events.
#pragma once

#include <cstddef>

namespace troupe::messages::limits {

inline constexpr std::size_t kept_events_max = 256;           // as Consul keeps
inline constexpr std::size_t event_payload_bytes_max = 300;   // as Consul takes over HTTP
inline constexpr std::size_t waiting_event_lists_max = 4096;  // blocking lists, of one agent

}  // namespace troupe::messages::limits
