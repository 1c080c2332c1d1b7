// The conditions of gossip.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind gossip{
    "gossip", visibility::agent, "Failures are detected late, or falsely",
    "Allow UDP as well as TCP on the gossip port, in both directions, and check its "
    "advertise_addr. See "
    "troubleshooting.md#members-fail-or-flap."};

}  // namespace troupe::actors::condition_kinds
