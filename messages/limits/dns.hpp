// The limits of DNS.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

inline constexpr std::size_t dns_message_bytes_max = 65'535;  // over TCP: its length is 16 bits
inline constexpr std::size_t dns_question_bytes_max = 4096;   // received; more is cut, so broken
inline constexpr std::size_t dns_udp_reply_bytes_max = 4096;  // whatever size a client asks for
inline constexpr std::size_t dns_datagrams_a_turn = 64;       // of one socket; then others
inline constexpr int dns_receive_buffer_bytes = 2 << 20;      // a burst of 10,000 questions
inline constexpr std::size_t dns_tcp_connections_max = 1024;  // of one I/O thread
inline constexpr std::size_t dns_tcp_connections_per_client_max = 100;
inline constexpr std::size_t dns_tcp_pipelined_max = 64;          // unanswered, of one connection
inline constexpr std::size_t dns_tcp_unsent_bytes_max = 1 << 20;  // then nothing is read from it
inline constexpr auto dns_tcp_idle_timeout = 10s;
inline constexpr std::size_t dns_questions_waiting_max = 16'384;  // for rows, of one I/O thread
inline constexpr auto dns_answer_timeout = 5s;                    // resolvers have given up by then
// How old rows may be, counted from when they were asked for: what a check's failure may cost.
inline constexpr auto dns_rows_age_max = std::chrono::milliseconds{10};
// Of so many instances it costs less to ask whether they have changed than to read them again.
inline constexpr std::size_t dns_rows_compared_min = 8;
inline constexpr auto dns_rows_compared_age_max = 30s;
inline constexpr std::size_t dns_rows_kept_max = 4096;  // names, of one I/O thread
inline constexpr std::size_t dns_cname_chain_max = 8;   // Consul follows 3
// CNAME and SRV targets of one response that are looked up at once; the others wait. More would
// overflow a recursor's receive buffer.
inline constexpr std::size_t dns_targets_at_once = 64;
inline constexpr std::size_t dns_recursions_max = 1024;  // under way, of one I/O thread
inline constexpr int dns_recursions_per_client_s = 500;  // of one address, on average
inline constexpr int dns_recursions_per_client_burst = 1000;
inline constexpr std::size_t dns_clients_counted_max = 16'384;  // for that; 40 bytes each

// Stale responses (RFC 8767). Queries wait for a server for less than any usual resolver timeout,
// and in an outage only long enough for a recovered server to respond.
inline constexpr auto dns_stale_after = 750ms;
inline constexpr auto dns_stale_after_in_outage = 50ms;
inline constexpr auto dns_stale_ttl = 5s;
inline constexpr auto dns_stale_age_max = 72h;
inline constexpr auto dns_stale_no_path_grace = 5min;
inline constexpr std::size_t dns_stale_entries_max = 16'384;

}  // namespace troupe::messages::limits
