// The conditions of any task, and of overload.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind task{
    "task", visibility::agent_log, "Its work is delayed or left undone",
    "Fix what the cause names. The agent retries, and its log has more.", 5s};
inline constexpr condition_kind shedding{
    "shedding", visibility::agent, "Clients get 429 or 503",
    "Find the heaviest callers. See troubleshooting.md#requests-get-429-or-503."};

}  // namespace troupe::actors::condition_kinds
