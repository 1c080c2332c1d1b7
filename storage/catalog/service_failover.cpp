#include "storage/catalog/service_failover.hpp"

#include <map>
#include <string>
#include <utility>

#include "storage/catalog/tables.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

namespace {

constexpr const char* failover_meta = "failover";
constexpr const char* former_failover_meta = "answered-elsewhere";

bool has_failover_meta_level(const transaction& txn) {
  return meta_number(txn, meta_rows::format) >= state_format_at(failover_meta_feature_level);
}

bool may_have_failover_meta(const transaction& txn) {
  for (auto rows = txn.scan<service_table>(); rows.next();)
    if (rows.raw().find(failover_meta) != std::string_view::npos)
      return true;
  return false;
}

}  // namespace

std::optional<std::string_view> failover_of(const messages::NodeService& service) {
  const auto& meta = service.meta();
  if (const auto former = meta.find(former_failover_meta); former != meta.end())
    return former->second;
  const auto found = meta.find(failover_meta);
  // Applications may use so common a word for a flag of their own.
  if (found == meta.end() || found->second == "true" || found->second == "false")
    return std::nullopt;
  return found->second;
}

void record_failover(write_transaction& txn, const messages::NodeService& row) {
  const auto key = service_elsewhere_table::key(row.service());
  const auto wanted = failover_of(row);
  if (wanted && (row.meta().contains(former_failover_meta) || has_failover_meta_level(txn)))
    txn.put<service_elsewhere_table>(key, std::string(*wanted));
  else
    txn.erase<service_elsewhere_table>(key);
}

void record_earlier_failovers(apply_context& batch) {
  auto& txn = batch.txn();
  if (!has_failover_meta_level(txn) || !may_have_failover_meta(txn))
    return;
  std::map<std::string, messages::NodeService> latest;
  for (auto rows = txn.scan<service_table>(); rows.next();) {
    auto row = rows.value();
    auto& known = latest[service_elsewhere_table::key(row.service())];
    if (row.modify_index() >= known.modify_index())
      known = std::move(row);
  }
  for (const auto& [key, row] : latest) {
    if (!failover_of(row) || row.meta().contains(former_failover_meta) ||
        txn.contains<service_elsewhere_table>(key))
      continue;
    record_failover(txn, row);
    batch.bump(index_names::service(row.service()));
    batch.touch(topics::service(row.service()));
  }
}

}  // namespace troupe::storage
