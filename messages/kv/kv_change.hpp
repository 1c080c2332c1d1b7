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

// Why a change leaves a key alone, or history lacks its value.
namespace kv_skip_reasons {

inline constexpr std::string_view held = "held";
inline constexpr std::string_view purged = "purged";

}  // namespace kv_skip_reasons

inline const char* kv_skip_text(std::string_view reason) {
  return reason == kv_skip_reasons::held ? "held by a session" : "purged from the history";
}

// The flags of a semaphore's list of holders, which no session holds itself.
inline constexpr std::uint64_t semaphore_flags = 16210313421097356768U;

inline bool covers(const KvScope& scope, std::string_view key) {
  return scope.is_prefix() ? key.starts_with(scope.name()) : key == scope.name();
}

// To an index, or of one change.
inline bool is_rollback(const KvApply& change) {
  return change.rollback_to() != 0 || change.undo_of() != 0;
}

// "created", "updated" or "deleted".
inline const char* kv_action_name(bool existed, bool exists) {
  if (!existed)
    return "created";
  return exists ? "updated" : "deleted";
}

// "deploy (ACCESSOR)"; empty without ACLs, and for a server's own write.
std::string author_text(const KvChange& change);

// It has a field that 0.13.0 would ignore.
bool needs_kv_review(const KvApply& change);

result<void> validate_kv_apply(const KvApply& change);
result<void> validate_kv_tracking(const KvTrackingWrite& write);

}  // namespace troupe::messages
