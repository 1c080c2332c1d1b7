// What a KvApply would do to the state, or why it is refused.
#pragma once

#include <cstdint>

#include "messages/kv/kv_history.pb.h"
#include "messages/result.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// `current` is the state's own index.
messages::result<void> plan_kv_change(const transaction& txn, const messages::KvApply& change,
                                      std::uint64_t current, messages::KvPlan& out);

}  // namespace troupe::storage
