// Validates and describes atomic changes and tracked prefixes. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/kv/kv_history.pb.h"
#include "messages/result.hpp"

namespace troupe::messages {

inline constexpr std::chrono::nanoseconds kv_history_default_age = std::chrono::days{90};
inline constexpr std::uint64_t kv_history_default_bytes = std::uint64_t{16} << 20;

namespace kv_change_kinds {

inline constexpr std::string_view write = "write";  // by the KV or transaction API
inline constexpr std::string_view apply = "apply";
inline constexpr std::string_view rollback = "rollback";
inline constexpr std::string_view expiry = "expiry";
inline constexpr std::string_view session = "session";  // one with the behavior `delete` has ended
inline constexpr std::string_view replication = "replication";
inline constexpr std::string_view restore = "restore";

}  // namespace kv_change_kinds

inline bool covers(const KvScope& scope, std::string_view key) {
  return scope.is_prefix() ? key.starts_with(scope.name()) : key == scope.name();
}

// "created", "updated" or "deleted".
inline const char* kv_action_name(bool existed, bool exists) {
  if (!existed)
    return "created";
  return exists ? "updated" : "deleted";
}

// "deploy (ACCESSOR)"; empty without ACLs, and for a server's own write.
std::string author_text(const KvChange& change);

result<void> validate_kv_apply(const KvApply& change);
result<void> validate_kv_tracking(const KvTrackingWrite& write);

}  // namespace troupe::messages
