// Keeps each quota's usage equal to the keys under its prefix. Prefixes are folders, and may nest.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "messages/kv/kv_quota.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

struct kv_usage {
  std::int64_t bytes = 0;
  std::int64_t keys = 0;

  kv_usage& operator+=(const kv_usage& more) {
    bytes += more.bytes;
    keys += more.keys;
    return *this;
  }
  kv_usage operator-(const kv_usage& less) const { return {bytes - less.bytes, keys - less.keys}; }
  bool operator==(const kv_usage&) const = default;
};

// The outermost first.
std::vector<messages::KvQuota> quotas_over(const transaction& txn, std::string_view key);

void count_kv_usage(write_transaction& txn, std::string_view key, kv_usage change);
// After every key under the prefix was removed.
void count_removed_tree(write_transaction& txn, std::string_view prefix, kv_usage removed);

}  // namespace troupe::storage
