// The conditions of certificates, clocks and proxies.
#pragma once

#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors::condition_kinds {

inline constexpr condition_kind certificate{"certificate", visibility::agent,
                                            "TLS connections fail after it expires",
                                            "Renew it. See recovery.md#expired-certificates."};
inline constexpr condition_kind clock_skew{
    "clock_skew", visibility::agent, "Tokens and certificates end at the wrong time there",
    "Synchronize the clocks with NTP. If most nodes have this problem, start with the leader."};
inline constexpr condition_kind proxy_rejected{
    "proxy_rejected", visibility::agent, "It keeps its previous configuration, if it has one",
    "Correct the setting that the message names. See proxies.md#a-rejected-configuration."};
inline constexpr condition_kind proxy_stale{
    "proxy_stale", visibility::agent, "Changes to intentions and endpoints do not reach it",
    "Run `troupe troubleshoot proxy -proxy-id{}` on the node.", 5s};
inline constexpr condition_kind upstream{"upstream", visibility::agent, "Connections to it fail",
                                         "Run `troupe troubleshoot proxy -proxy-id{}` on the node.",
                                         5s};

}  // namespace troupe::actors::condition_kinds
