// What the current log entry has done to tracked keys so far.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace troupe::storage {

struct kv_content {
  std::string value;
  std::uint64_t flags = 0;
  std::int64_t expires_at = 0;
  std::string origin = {};
  bool is_held = false;
  bool is_unknown = false;  // its holder has made unrecorded writes
};

struct pending_kv_edit {
  std::optional<kv_content> before;  // as of the previous log entry
  bool exists = false;
  bool is_held = false;
  bool differs = false;  // a transaction may have written the old value back
};

struct pending_kv_change {
  using edits = std::map<std::string, pending_kv_edit>;  // by key

  std::map<std::string, edits> by_prefix;
  std::set<std::string, std::less<>> too_large;  // prefixes whose history restarts instead
  std::string accessor_id;
  std::string kind;  // empty: a plain write
  std::string message;
  std::uint64_t rollback_to = 0;
  std::uint64_t undo_of = 0;

  // Of a transaction, which is all that its entry writes.
  void absorb(pending_kv_change part) {
    by_prefix = std::move(part.by_prefix);
    too_large = std::move(part.too_large);
    kind = std::move(part.kind);
  }
};

}  // namespace troupe::storage
