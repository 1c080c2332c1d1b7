// The log command of KV quotas.
#pragma once

#include "messages/cluster/feature_level.hpp"
#include "messages/kv/kv_quota.pb.h"
#include "messages/kv/quota_feature.hpp"
#include "storage/apply.hpp"

namespace troupe::storage {

template <>
struct command_traits<messages::KvQuotaWrite> : at_feature_level<messages::quota_feature_level>,
                                                with_space_policy<on_full_disk::accepted>,
                                                without_author {
  static messages::CommandResult apply(apply_context& batch, messages::KvQuotaWrite& command);
};

}  // namespace troupe::storage
