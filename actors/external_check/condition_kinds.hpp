// The conditions of external checks.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind external_checker{
    "external_checker", visibility::agent,
    "Without a checker, external checks have no current status",
    "Set external_checks.enabled on all servers, and check this agent's token. See "
    "services.md#when-external-checks-do-not-run."};

}  // namespace troupe::actors::condition_kinds
