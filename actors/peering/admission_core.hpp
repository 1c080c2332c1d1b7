// Authenticates a dialer's hello. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "actors/peering/identity.hpp"

namespace troupe::actors::peering {

// The problem of a TERMINATED peering.
inline constexpr const char* deleted_by_peer = "the peer has deleted the peering";

m::PeerGoodbye goodbye(m::PeerGoodbye::Cause cause, std::string reason);

// Unset: the dialer may do what it asks for. `peering` is the one that the hello names, from state
// that is known to be current: a dialer that is told DELETED drops its imports.
std::optional<m::PeerGoodbye> refusal_of(const m::PeerHello& hello,
                                         const std::optional<m::Peering>& peering,
                                         const m::PeeringSecrets& secrets,
                                         std::int64_t unix_now_ns);

}  // namespace troupe::actors::peering
