// The tables, indexes and watch topics of the key/value store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/kv/kv.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

struct kv_table {
  static constexpr const char* name = "kv";
  static constexpr std::size_t slot = 2;
  static constexpr unsigned feature_level = 0;
  using value = messages::KvEntry;
  static std::string_view key(std::string_view user_key) { return user_key; }
};

// Deleted keys, and prefixes of which very many keys went at once, with the index that did it.
// Without them the index of a prefix would fall back.
struct kv_tombstone_table {
  static constexpr const char* name = "kv_tombstones";
  static constexpr std::size_t slot = 3;
  static constexpr unsigned feature_level = 0;
  using value = std::uint64_t;
  static std::string_view key(std::string_view user_key) { return user_key; }
};

// The keys of the store that a session has locked; what follows on the session in a key is the
// store's.
struct kv_by_session_table {
  static constexpr const char* name = "kv_by_session";
  static constexpr std::size_t slot = 17;
  static constexpr unsigned feature_level = 0;
  using value = nothing;
  static std::string key(std::string_view session, std::string_view user_key) {
    return composite_key({session, user_key});
  }
  static std::string of_session(std::string_view session) { return key_prefix({session}); }
};

// The keys of the store that have an end, by its time, with the modify index of their rows.
struct kv_by_end_table {
  static constexpr const char* name = "kv_by_end";
  static constexpr std::size_t slot = 37;
  static constexpr unsigned feature_level = 0;
  using value = std::uint64_t;
  static std::string key(std::int64_t expires_at, std::string_view user_key) {
    return number_key(static_cast<std::uint64_t>(expires_at)).append(user_key);
  }
  static std::int64_t end_in(std::string_view key) {
    return static_cast<std::int64_t>(number_of_key(key.substr(0, sizeof(std::uint64_t))));
  }
  static std::string_view key_in(std::string_view key) { return key.substr(sizeof(std::uint64_t)); }
};

using kv_tables = table_list<kv_table, kv_tombstone_table, kv_by_session_table, kv_by_end_table>;

namespace index_names {

inline const std::string kv = "kvs";
inline const std::string tombstones = "tombstones";
// Which keys went up to here cannot be told any more. Every state has it but one of a version
// before 0.5.0, which tells nothing of what went.
inline const std::string forgotten_removals = "kvs-forgotten-removals";
// Of a large folder of the store: see kv_folders.hpp.
inline std::string folder(std::string_view name) {
  return std::string("kvs/").append(name);
}

}  // namespace index_names

namespace topics {

inline const std::string key_ends = "key_ends";  // a key was given an end, or history may be due

}  // namespace topics

}  // namespace troupe::storage
