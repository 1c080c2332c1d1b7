// The conditions of file writes.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind disk_write{
    "disk_write", visibility::agent_log, "Registrations fail, or are lost at a restart",
    "Check the space, permissions and mount of the path that the cause names."};

}  // namespace troupe::actors::condition_kinds
