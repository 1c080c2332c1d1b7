// The conditions of RPC.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind rpc{"rpc", visibility::agent,
                                    "API requests and health updates fail on this node",
                                    "Check its path to the RPC port of every server. See "
                                    "troubleshooting.md#an-agent-cannot-reach-the-servers."};
inline constexpr condition_kind state_behind{
    "state_behind", visibility::agent,
    "It refuses their stale reads, so that nothing revoked returns",
    "Restore the quorum, or run `troupe operator cluster forget` at each agent whose reads fail."};
inline constexpr condition_kind cluster_refused{
    "cluster_refused", visibility::agent,
    "Their requests fail, and they serve only what they have cached",
    "If the cluster that runs is the right one, check its ACLs and intentions, and run `troupe "
    "operator cluster accept` on one of its servers. Only if the whole datacenter was rebuilt "
    "by mistake, start the former servers, or restore a snapshot. See "
    "troubleshooting.md#agents-refuse-rebuilt-servers."};

}  // namespace troupe::actors::condition_kinds
