// The list of KV quotas, and the rules for changing one.
#include "actors/kv_shard/quotas.hpp"

#include <fmt/core.h>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/kv_shard/commands.hpp"
#include "actors/kv_shard/requests.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv_quota.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_quota/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors {

m::result<void> command_rule<m::KvQuotaWrite>::validate(m::KvQuotaWrite& command,
                                                        const router::settling& /*here*/) {
  const auto& prefix = command.prefix();
  if (prefix.starts_with('/') || (!prefix.empty() && !prefix.ends_with('/')))
    return m::failure{m::errc::bad_request,
                      "the prefix of a quota must be a folder such as app/, or empty for all keys"};
  if (prefix.size() <= m::limits::kv_quota_prefix_bytes_max)
    return {};
  m::limit_reached<"kv_quota_prefix_bytes_max">();
  return m::failure{m::errc::bad_request, fmt::format("the prefix of a quota can have {} bytes",
                                                      m::limits::kv_quota_prefix_bytes_max)};
}

// Write access to the keys must not suffice, or an application could lift its own quota.
m::result<void> command_rule<m::KvQuotaWrite>::permit(const m::KvQuotaWrite& /*command*/,
                                                      const m::RequestContext& /*context*/,
                                                      const asking& who) {
  return authorize(who.by, resource::operator_, {}, access::write);
}

namespace reads {

std::uint64_t query<m::KvQuotasQuery>::run(const storage::read_transaction& txn,
                                           const m::KvQuotasQuery& /*request*/,
                                           const m::filter::expression& /*filter*/, acl_view& view,
                                           m::KvQuotas& out) {
  for (auto rows = txn.scan<storage::kv_quota_table>(); rows.next();)
    *out.add_quotas() = rows.value();
  view.filter(out);
  return storage::largest_index(txn, {storage::index_names::kv_quotas, storage::index_names::kv});
}

watch_interest query<m::KvQuotasQuery>::interest(const storage::read_transaction& /*txn*/,
                                                 const m::KvQuotasQuery& /*request*/) {
  return {.topics = {storage::topics::kv_quotas}, .prefixes = {storage::topics::kv("")}};
}

}  // namespace reads

}  // namespace troupe::actors
