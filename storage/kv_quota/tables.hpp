// The table, index and watch topic of KV quotas.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "messages/cluster/feature_level.hpp"
#include "messages/kv/kv_quota.pb.h"
#include "messages/kv/quota_feature.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

struct kv_quota_table {
  static constexpr const char* name = "kv_quotas";
  static constexpr std::size_t slot = 56;
  static constexpr unsigned feature_level = messages::quota_feature_level;
  using value = messages::KvQuota;
  // A table key cannot be empty.
  static std::string key(std::string_view prefix) { return std::string("/").append(prefix); }
};

using kv_quota_tables = table_list<kv_quota_table>;

// These two follow the limits. The usage changes with the keys.
namespace index_names {

inline const std::string kv_quotas = "kv-quotas";

}  // namespace index_names

namespace topics {

inline const std::string kv_quotas = "kv_quotas";

}  // namespace topics

}  // namespace troupe::storage
