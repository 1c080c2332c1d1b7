// The bounds that widely included headers need. A change here recompiles most of the agent, so a
// new limit belongs in its feature's header in limits/. A setting's default is in config.proto.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

// What an option holds until the agent has copied its setting there.
inline constexpr std::size_t no_limit = INT32_MAX;
inline constexpr auto no_timeout = 24h;

// -- HTTP ------------------------------------------------------------------

inline constexpr std::size_t request_body_bytes_max = std::size_t{64}
                                                      << 20;  // but for a snapshot to restore
inline constexpr std::size_t json_depth_max = 128;  // a body deeper than this is an attack
inline constexpr std::size_t unfetched_answers_bytes_max = std::size_t{512} << 20;  // together

// -- blocking queries --------------------------------------------------------

inline constexpr auto internal_query_wait = 300s;  // of the agent's own queries that name none
inline constexpr int wait_jitter_divisor = 16;     // up to wait/16 is added
inline constexpr auto patience_default = 12s;      // of who asks without saying how long it waits
inline constexpr auto patience_for_way_back = 250ms;  // of an answer, at each node on its way
inline constexpr auto large_answer_timeout = 5min;    // how long the making of a long list may take
// How long a client waits for a join, or for an operation on the keyrings: one query a pool, of 13
// s in one of 10,000 members.
inline constexpr auto pool_operation_timeout = 60s;

// -- answers that many ask for -------------------------------------------------

// -- key/value store ---------------------------------------------------------

// LMDB's key limit is 511 bytes; longer keys are stored under a digest (see storage/lmdb/key.hpp).
inline constexpr std::size_t lmdb_key_bytes_max = 511;

// -- Raft ------------------------------------------------------------------------

inline constexpr std::size_t log_entry_bytes_max = 4 << 20;

// -- storage -----------------------------------------------------------------------

// Address space, not memory: LMDB maps the file and grows it as it is written.
inline constexpr std::size_t state_map_bytes = std::size_t{64} << 30;
// What is kept for a while (a snapshot to restore, or on its way to whoever saves it) leaves so
// much.
inline constexpr std::uint64_t disk_free_bytes_min = std::uint64_t{256} << 20;

// -- checks ---------------------------------------------------------------------------

inline constexpr std::size_t check_response_header_bytes = 1 << 20;
// Not check_output_max_size: the servers check it, and must agree with every agent.
inline constexpr std::size_t external_check_output_bytes = 4096;

// -- between nodes --------------------------------------------------------------------

inline constexpr auto link_longest_dial = 10s;
inline constexpr auto client_rebalance_interval = 2min;  // up to twice that with one server
inline constexpr auto forward_retry_pause = 25ms;        // up to twice that, drawn

// -- metrics -----------------------------------------------------------------------------

// Of each kind. The agent's own are several hundred, and hosted sidecars add up to 1,500.
inline constexpr std::size_t metrics_max = 4096;

// -- ACLs ---------------------------------------------------------------------------

// Tokens that a secondary's server follows at the primary; then the oldest is resolved again on
// use.
inline constexpr std::size_t acl_primary_tokens_max = 16'384;

}  // namespace troupe::messages::limits
