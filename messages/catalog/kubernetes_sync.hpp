// What `troupe sync kubernetes` and the problem list agree on.
//
// Invariant: the value of a sync's lock key changes only while the lock's holder has complete
// lists, working watches and a catalog that accepts its writes. So a value that stays the same is a
// stalled sync, whatever stopped it.
//
// The heartbeat is an ordinary write to a key that the sync's token already covers, and touches no
// catalog index. A server times the changes by its own clock, and only shows the time in the value.
#pragma once

#include <chrono>
#include <string_view>

namespace troupe::messages::kubernetes_sync {

// The node's name is between the two.
inline constexpr std::string_view lock_key_prefix = "troupe/sync/";
inline constexpr std::string_view lock_key_suffix = "/.lock";
// The value is an RFC 3339 time, or this. It is empty under a replica that sends no heartbeats.
inline constexpr std::string_view no_heartbeat_yet = "none";
// Follows the time while the sync cannot read or update some instances, or can write none.
inline constexpr std::string_view incomplete_suffix = " incomplete";

// Empty: the key is not a sync's lock.
constexpr std::string_view node_of_lock(std::string_view key) {
  if (!key.starts_with(lock_key_prefix))
    return {};
  key.remove_prefix(lock_key_prefix.size());
  return key.ends_with(lock_key_suffix) ? key.substr(0, key.size() - lock_key_suffix.size()) : "";
}

inline constexpr std::chrono::seconds heartbeat_interval{5};
inline constexpr std::chrono::seconds session_ttl{10};
// A takeover after a crash takes one interval and twice the TTL, which leaves 15 s for the lists.
inline constexpr std::chrono::seconds stalled_after{40};

inline constexpr std::string_view instance_id_prefix = "k8s:";
inline constexpr std::string_view readiness_check_type = "kubernetes";

}  // namespace troupe::messages::kubernetes_sync
