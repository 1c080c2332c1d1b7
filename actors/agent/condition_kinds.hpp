// The conditions of an agent and its host.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind audit_log{
    "audit_log", visibility::agent_log, "Requests are served without a record",
    "Check the disk and the path of that sink. See threat-model.md#lost-lines."};
inline constexpr condition_kind damaged_data{
    "damaged_data", visibility::agent,
    "It may hold writes that the cluster lacks, or the disk may be failing",
    "Read reason.txt under damaged/ in the data directory. That folder may hold the only copy of "
    "some writes, so move it elsewhere, and delete it only once nothing is missing. See "
    "troubleshooting.md#damaged-data."};
inline constexpr condition_kind disk_low{
    "disk_low", visibility::agent, "Writes and registrations fail once it is full",
    "Free or add space for its data directory. See troubleshooting.md#a-disk-is-full."};
inline constexpr condition_kind file_descriptors{
    "file_descriptors", visibility::agent, "Connections and checks fail once all are in use",
    "Raise the limit, or find who holds them. See troubleshooting.md#too-many-open-files."};
inline constexpr condition_kind dns{"dns", visibility::agent,
                                    "Applications on this node cannot resolve services",
                                    "Fix the other problems first, then read the agent's log. See "
                                    "troubleshooting.md#a-name-does-not-resolve."};
inline constexpr condition_kind reload{
    "reload", visibility::agent_log, "It keeps its former settings, and may fail to start again",
    "Correct the file, then run `troupe reload` on the node. See agent.md#reload."};
inline constexpr condition_kind registration{"registration", visibility::agent,
                                             "The catalog does not show its current state",
                                             "Correct the definition, and register it again.", 2s};

}  // namespace troupe::actors::condition_kinds
