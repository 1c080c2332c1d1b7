// The tables, index and watch topic of KV history. README.md has the layout.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/cluster/feature_level.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_history.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

struct kv_tracked_table {
  static constexpr const char* name = "kv_tracked";
  static constexpr std::size_t slot = 54;
  static constexpr unsigned feature_level = messages::kv_history_feature_level;
  using value = messages::KvTracking;
  // A table key cannot be empty.
  static std::string key(std::string_view prefix) { return std::string("/").append(prefix); }
};

struct kv_history_table {
  static constexpr const char* name = "kv_history";
  static constexpr std::size_t slot = 55;
  static constexpr unsigned feature_level = messages::kv_history_feature_level;
  using value = messages::KvHistoryRow;
  // 0.13.0 would take an unknown value for an empty one.
  static unsigned feature_level_of(const value& row) {
    return row.before().unknown().empty() ? feature_level : messages::kv_review_feature_level;
  }
  // In place of a change's number: the keys whose holders' writes are no longer recorded.
  static constexpr std::uint64_t held_keys = UINT64_MAX;
  // Without a user's key, that of the change's header.
  static std::string key(const messages::KvTracking& of, std::uint64_t number,
                         std::string_view user_key = {}) {
    return number_key(of.id()).append(number_key(number)).append(user_key);
  }
  static std::string_view key_in(std::string_view key) {
    return key.substr(2 * sizeof(std::uint64_t));
  }
};

struct kv_watch_table {
  static constexpr const char* name = "kv_watches";
  static constexpr std::size_t slot = 57;
  static constexpr unsigned feature_level = messages::kv_review_feature_level;
  using value = messages::KvWatch;
  static std::string key(std::string_view scope) { return std::string("/").append(scope); }
};

struct kv_shadow_table {
  static constexpr const char* name = "kv_shadows";
  static constexpr std::size_t slot = 58;
  static constexpr unsigned feature_level = messages::kv_review_feature_level;
  using value = messages::KvShadow;
  static std::string_view key(std::string_view user_key) { return user_key; }
};

using kv_history_tables =
    table_list<kv_tracked_table, kv_history_table, kv_watch_table, kv_shadow_table>;

namespace index_names {

inline const std::string kv_history = "kv-history";
inline const std::string kv_shadows = "kv-shadows";

}  // namespace index_names

namespace topics {

inline const std::string kv_history = "kv_history";

}  // namespace topics

}  // namespace troupe::storage
