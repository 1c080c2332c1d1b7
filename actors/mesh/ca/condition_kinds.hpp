// The conditions of enrollment.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind enrollment{
    "enrollment", visibility::agent_log, "Those hosts do not start",
    "Give them a token from `troupe secure token`, with -server for servers, also in their launch "
    "template. See tls.md#refused-enrollments."};
inline constexpr condition_kind join_token{
    "join_token", visibility::agent_log,
    "New hosts cannot enroll with it once it has expired or is used up",
    "Put a token from `troupe secure token` in its place, then run `troupe secure revoke` with "
    "the old one. See tls.md#refused-enrollments."};

}  // namespace troupe::actors::condition_kinds
