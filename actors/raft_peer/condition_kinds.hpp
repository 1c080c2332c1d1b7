// The conditions of Raft.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind raft_rejected{
    "raft_rejected", visibility::agent_log, "The two servers do not replicate",
    "Stop the one with another cluster's data. See recovery.md#one-server-of-several.", 10s};
inline constexpr condition_kind raft_snapshot{
    "raft_snapshot", visibility::agent_log, "Its log keeps growing",
    "Check the space and permissions of its data directory. See "
    "troubleshooting.md#a-disk-is-full."};
inline constexpr condition_kind slow_disk{
    "slow_disk", visibility::agent, "Writes are slow whenever the quorum needs this server",
    "Check the disk of its data directory. See "
    "troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing."};

}  // namespace troupe::actors::condition_kinds
