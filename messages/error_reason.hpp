// The values of failure::reason. They travel between nodes, so none changes its number or name.
// These are the shared ones. A feature declares its own as named_reasons, in its own header.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "messages/result.hpp"

namespace troupe::messages {

enum class error_reason : std::uint8_t {
  none = 0,
  state_incomplete = 1,   // the server is replaying or refetching
  state_outdated = 2,     // the server has lost its leader, or lags behind it
  state_behind = 3,       // the server lacks a write that the requester has seen
  other_cluster = 4,      // the server belongs to another cluster than the agent follows
  permission_denied = 5,  // the token lacks a permission
  token_not_found = 6,    // the request's token does not exist, or has expired
  acl_unavailable = 7,    // denied by acl.down_policy: no server could resolve the token
  no_leader = 11,
  overloaded = 12,        // shed by admission control; the request did not run
  rate_limited = 13,      // the request did not run
  version_mismatch = 20,  // the data is intact, but this version cannot read it
  address_space_limit = 21,
  unreadable_snapshot = 22,
  help_requested = 23,
  no_response = 24,             // an HTTP client tried to send its request
  handshake_rejected = 25,      // the peer ended the handshake as another protocol's server would
  certificate_unverified = 26,  // the peer's certificate failed verification
  handshake_failed = 27,        // any other I/O or format error after connecting
  upgrade_not_finalized = 28,
  servers_not_upgraded = 29,  // or their version is unknown
  sync_failed = 30,           // an fsync failed, and not for lack of space
  disk_full = 31,
  node_conflict = 32,  // a live member has this agent's node name or ID
  server_silent = 33,  // an RPC connection timed out; the server may only be stalled
};

struct named_reason {
  std::uint8_t number;
  std::string_view name;

  constexpr operator error_reason() const { return static_cast<error_reason>(number); }
};

inline constexpr std::string_view error_reason_header = "X-Troupe-Error-Reason";

// The name, which is what HTTP carries. A later version's value or name becomes none.
std::string_view reason_name(error_reason reason);
error_reason reason_named(std::string_view name);
error_reason reason_numbered(std::uint32_t number);

// For receivers that do not get the code: why.reason, or else the one that the code implies.
error_reason effective_reason(const failure& why);

// Of an effective reason.
bool means_denial(error_reason reason);
bool means_no_leader(error_reason reason);

// Rewords a failure, and keeps all that callers decide by.
inline failure with_detail(const failure& why, std::string detail) {
  return {why.code, std::move(detail), why.reason, why.http_status};
}

}  // namespace troupe::messages
