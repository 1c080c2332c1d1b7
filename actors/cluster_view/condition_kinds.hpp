// The conditions of a node's name and services.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind service_lost{
    "service_lost", visibility::agent, "Lookups find nothing",
    "Start and register it again. If it is gone for good, run `troupe services deregister -id{}` "
    "on its node."};
inline constexpr condition_kind node_conflict{
    "node_conflict", visibility::agent, "The newcomer's services and checks are not registered",
    "Stop whichever is the copy; the one at{} joined later. A copy needs its own node_name and an "
    "empty data directory.",
    10s};

}  // namespace troupe::actors::condition_kinds
