// The error reasons of intentions and upstreams.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::messages {

namespace reasons {

inline constexpr named_reason intention_exists{14, "intention_exists"};
// The legacy API cannot edit this destination
inline constexpr named_reason intention_not_legacy{15, "intention_not_legacy"};
inline constexpr named_reason no_peering{17, "no_peering"};
// Also if the peer has no mesh gateway
inline constexpr named_reason not_exported{18, "not_exported"};
inline constexpr named_reason no_mesh_gateway{19, "no_mesh_gateway"};

inline constexpr named_reason of_mesh[] = {intention_exists, intention_not_legacy, no_peering,
                                           not_exported, no_mesh_gateway};

}  // namespace reasons

}  // namespace troupe::messages
