#include "storage/peering/read_peering.hpp"

#include "messages/peering/names.hpp"
#include "storage/peering/tables.hpp"

namespace troupe::storage {

std::optional<messages::Peering> read_peering(const transaction& txn, std::string_view name) {
  return name.empty() ? std::nullopt : txn.get<peering_table>(peering_table::key(name));
}

std::optional<messages::Peering> read_peering_by_id(const transaction& txn, std::string_view id) {
  const auto name = txn.get<import_index_table>(import_index_table::name_of(id));
  return name ? read_peering(txn, *name) : std::nullopt;
}

std::vector<messages::Peering> read_peerings(const transaction& txn) {
  std::vector<messages::Peering> all;
  for (auto rows = txn.scan<peering_table>(); rows.next();)
    all.push_back(rows.value());
  return all;
}

messages::PeeringSecrets read_peering_secrets(const transaction& txn, std::string_view id) {
  if (id.empty())
    return {};
  return txn.get<peering_secrets_table>(peering_secrets_table::key(id))
      .value_or(messages::PeeringSecrets());
}

bool is_ambiguous_peer(const transaction& txn, std::string_view name) {
  const auto row = name.empty() ? std::nullopt : read_peering(txn, name);
  return row && messages::peering::is_ambiguous(*row);
}

std::uint64_t peerings_index(const transaction& txn) {
  return txn.get<index_table>(index_names::peerings).value_or(1);
}

std::vector<messages::Peering> read_deletion_notices(const transaction& txn) {
  std::vector<messages::Peering> all;
  const auto prefix = import_index_table::notices();
  for (auto rows = txn.scan<import_index_table>(prefix); rows.next();) {
    if (!all.emplace_back().ParseFromString(rows.value()))
      txn.fail_damaged(import_index_table::name, rows.key());
  }
  return all;
}

std::vector<std::string> read_imported_names(const transaction& txn, std::string_view peering_id) {
  std::vector<std::string> names;
  const auto prefix = imported_service_table::of_peering(peering_id);
  for (auto rows = txn.scan<imported_service_table>(prefix); rows.next();)
    names.push_back(rows.value());
  return names;
}

std::vector<imported_digest> read_imported_digests(const transaction& txn,
                                                   std::string_view peering_id,
                                                   std::string_view service) {
  std::vector<imported_digest> all;
  const auto prefix = imported_instance_table::of_service(peering_id, service);
  for (auto rows = txn.scan<imported_instance_table>(prefix); rows.next();) {
    const auto row = rows.value();
    all.push_back({row.instance().node().node(), row.instance().service().id(), row.digest()});
  }
  return all;
}

import_counts read_import_counts(const transaction& txn, std::string_view peering_id) {
  constexpr std::size_t width = sizeof(std::uint64_t);
  const auto key = import_index_table::counts_of(peering_id);
  const auto row = txn.get_raw<import_index_table>(key);
  if (!row)
    return {};
  if (row->size() != 3 * width) {
    txn.fail_damaged(import_index_table::name, key);
    return {};
  }
  const auto number = [&](std::size_t n) { return number_of_key(row->substr(n * width, width)); };
  return {.services = number(0), .instances = number(1), .bytes = number(2)};
}

}  // namespace troupe::storage
