// The conditions of a datacenter's servers.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind cluster_conflict{
    "cluster_conflict", visibility::agent,
    "Each has its own data, and a new agent may choose either",
    "Run `troupe operator cluster accept` on a server of the one to keep. It first lists what the "
    "other would lose. To keep both, see troubleshooting.md#two-clusters."};
inline constexpr condition_kind cluster_replaced{
    "cluster_replaced", visibility::agent, "What only the former cluster held is not served",
    "If the host was moved here, nothing is lost. If the servers were rebuilt, restore a snapshot "
    "if you need their data. `troupe operator cluster accept` in{} ends this notice. See "
    "troubleshooting.md#agents-refuse-rebuilt-servers."};
inline constexpr condition_kind disk_full{
    "disk_full", visibility::agent,
    "Without a quorum that has space, only deletes and health updates are written",
    "Free or add space for its data directory. See troubleshooting.md#a-disk-is-full."};
inline constexpr condition_kind diverged_servers{
    "diverged_servers", visibility::agent, "Each serves its own data at its API, and to new agents",
    "Stop the one with an old or copied disk, and run `troupe data-dir recover -reset DIR`, which "
    "keeps its data in damaged/. See troubleshooting.md#rolled-back-disks."};
inline constexpr condition_kind incomplete_logs{
    "incomplete_logs", visibility::agent, "They cannot elect a leader",
    "Stop all servers, and run `troupe data-dir recover -force` on{}. See "
    "recovery.md#quorum-loss.",
    5s};
inline constexpr condition_kind rollback{
    "rollback", visibility::agent, "Later writes are lost, including revocations",
    "Repeat them, then run `troupe operator cluster accept` in{}."};
inline constexpr condition_kind state_diverged{
    "state_diverged", visibility::agent_log, "Reads may return wrong data",
    "A server that a majority contradicts repairs itself. Otherwise see "
    "troubleshooting.md#servers-hold-different-data."};
inline constexpr condition_kind superseded{
    "superseded", visibility::agent, "It serves only stale reads until it has joined that cluster",
    "Start a majority of that cluster's servers, or stop all of them to keep this one. See "
    "troubleshooting.md#two-clusters.",
    10s};

}  // namespace troupe::actors::condition_kinds
