// The limits of RPC between nodes.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr std::size_t link_greeting_bytes_max = 1024;
inline constexpr auto link_dial_timeout = 1s;    // connect and handshake together, at first
inline constexpr int link_dial_round_trips = 8;  // if that is longer: 4 with TLS 1.2, and a loss
// While a request has no response; while only blocking queries or Raft use the connection; idle.
inline constexpr auto link_ping_interval = 250ms;
inline constexpr auto link_watch_ping_interval = 1s;
inline constexpr auto link_idle_ping_interval = 4s;
inline constexpr int link_pings_missed_max = 3;  // a stopped node is noticed within a second
inline constexpr auto link_backoff_min = 50ms;   // doubles, plus up to half of it, drawn
inline constexpr auto link_backoff_max = 1s;
inline constexpr auto link_idle_timeout = 2min;  // without a request a connection is closed
inline constexpr std::size_t link_window_requests = 128;  // in flight; more gain no throughput
inline constexpr std::size_t link_parcel_bytes_max = std::size_t{256}
                                                     << 10;  // longer ones gain nothing
inline constexpr std::size_t link_held_requests = 2048;      // more, while the server has no leader
inline constexpr std::size_t link_queue_requests_max = 4096;  // behind the window; then shed
inline constexpr std::size_t link_queue_bytes_max = std::size_t{64} << 20;
inline constexpr std::size_t link_blocking_queries_max = 65'536;  // beside the window; 1 kB each
inline constexpr std::size_t link_frame_bytes_max = std::size_t{64} << 20;
// Of one connection; beyond it the other side does not read and is cut off.
inline constexpr std::size_t link_unsent_bytes_max = std::size_t{256} << 20;
// Of one connection at the other side: more than a link's window, queries and messages together.
inline constexpr std::size_t link_served_requests_max = 70'000;
inline constexpr std::size_t link_one_way_in_flight_max = 64;
inline constexpr std::size_t link_one_way_in_flight_bytes_max = std::size_t{8} << 20;
inline constexpr std::size_t link_one_way_queue_max = 1024;  // then the oldest is dropped
inline constexpr std::size_t link_one_way_queue_bytes_max = std::size_t{32} << 20;
inline constexpr std::size_t link_greetings_pending_max = 256;
inline constexpr std::size_t link_inbound_max = 16'384;  // a descriptor and 20 kB each
inline constexpr auto link_inbound_silence_max = 10s;    // no ping for so long: cut off
inline constexpr std::size_t link_known_servers_max = 4096;

// A secondary's write waits for its replica: up to six round trips to the primary.
inline constexpr auto replica_wait_max = 3s;

}  // namespace troupe::messages::limits
