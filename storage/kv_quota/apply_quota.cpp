// Sets and removes quotas. The leader enforces them before it proposes a write.
#include <fmt/core.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv_quota.hpp"
#include "storage/kv/kv_row_summary.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_quota/commands.hpp"
#include "storage/kv_quota/tables.hpp"

namespace troupe::storage {

using messages::errc;
using messages::failure;
using messages::KvQuota;
using messages::KvQuotaWrite;
using messages::result;

namespace {

result<KvQuota> new_quota(const transaction& txn, const std::string& prefix) {
  std::size_t count = 0;
  for (auto rows = txn.scan<kv_quota_table>(); rows.next();)
    ++count;
  if (count >= messages::limits::kv_quotas_max) {
    messages::limit_reached<"kv_quotas_max">();
    return failure{errc::conflict, fmt::format("at most {} prefixes can have a quota", count)};
  }
  KvQuota quota;
  quota.set_prefix(prefix);
  for (auto rows = txn.scan<kv_table>(prefix); rows.next();) {
    quota.set_bytes(quota.bytes() + summarize_kv_row(rows.raw()).bytes);
    quota.set_keys(quota.keys() + 1);
  }
  return quota;
}

result<void> set_quota(write_transaction& txn, const KvQuotaWrite& write) {
  const auto key = kv_quota_table::key(write.prefix());
  const auto existing = txn.get<kv_quota_table>(key);
  auto quota = existing ? *existing : new_quota(txn, write.prefix());
  if (!quota)
    return quota.error();
  if (write.has_max_bytes())
    quota->set_max_bytes(write.max_bytes());
  if (write.has_max_keys())
    quota->set_max_keys(write.max_keys());
  if (quota->max_bytes() == 0 && quota->max_keys() == 0)
    return failure{errc::bad_request,
                   "0 means no limit, so " + messages::go_quote(write.prefix()) +
                       " would have none: give a larger number, or delete the quota"};
  txn.put<kv_quota_table>(key, *quota);
  return {};
}

}  // namespace

messages::CommandResult command_traits<KvQuotaWrite>::apply(apply_context& batch,
                                                            KvQuotaWrite& command) {
  if (command.is_removal()) {
    if (!batch.txn().erase<kv_quota_table>(kv_quota_table::key(command.prefix())))
      return done(false);
  } else if (const auto set = set_quota(batch.txn(), command); !set) {
    return refused_with_code(set.error());
  }
  batch.bump(index_names::kv_quotas);
  batch.touch(topics::kv_quotas);
  return done();
}

}  // namespace troupe::storage
