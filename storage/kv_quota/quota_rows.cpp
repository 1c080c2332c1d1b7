#include "storage/kv_quota/quota_rows.hpp"

#include <utility>

#include "messages/limits/kv_quota.hpp"
#include "storage/kv_quota/tables.hpp"

namespace troupe::storage {

using messages::KvQuota;

std::vector<KvQuota> quotas_over(const transaction& txn, std::string_view key) {
  std::vector<KvQuota> found;
  if (!txn.has_rows(kv_quota_table::slot))
    return found;
  key = key.substr(0, messages::limits::kv_quota_prefix_bytes_max);
  for (std::size_t length = 0;; ++length) {
    if (auto quota = txn.get<kv_quota_table>(kv_quota_table::key(key.substr(0, length))))
      found.push_back(*std::move(quota));
    length = key.find('/', length);
    if (length == std::string_view::npos)
      return found;
  }
}

void count_kv_usage(write_transaction& txn, std::string_view key, kv_usage change) {
  if (change == kv_usage{})
    return;
  for (auto& quota : quotas_over(txn, key)) {
    quota.set_bytes(quota.bytes() + static_cast<std::uint64_t>(change.bytes));
    quota.set_keys(quota.keys() + static_cast<std::uint64_t>(change.keys));
    txn.put<kv_quota_table>(kv_quota_table::key(quota.prefix()), quota);
  }
}

void count_removed_tree(write_transaction& txn, std::string_view prefix, kv_usage removed) {
  count_kv_usage(txn, prefix, kv_usage{} - removed);
  std::vector<KvQuota> emptied;
  for (auto rows = txn.scan<kv_quota_table>(kv_quota_table::key(prefix)); rows.next();)
    emptied.push_back(rows.value());
  for (auto& quota : emptied) {
    quota.clear_bytes();
    quota.clear_keys();
    txn.put<kv_quota_table>(kv_quota_table::key(quota.prefix()), quota);
  }
}

}  // namespace troupe::storage
