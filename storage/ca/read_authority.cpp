#include "storage/ca/read_authority.hpp"

#include <utility>

#include "storage/ca/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

std::uint64_t read_ca_roots(const read_transaction& txn, messages::CaRoots& out) {
  for (auto rows = txn.scan<ca_root_table>(""); rows.next();) {
    auto row = rows.value();
    row.mutable_root()->clear_private_key();
    if (row.root().active()) {
      out.set_active_root_id(row.root().id());
      out.set_trust_domain(row.cluster_id() + ".consul");
    }
    out.add_roots()->Swap(row.mutable_root());
  }
  return largest_index(txn, {index_names::ca_roots});
}

std::uint64_t read_ca_configuration(const read_transaction& txn, messages::CaConfiguration& out) {
  if (auto current = txn.get<ca_configuration_table>("current"))
    out = *std::move(current);
  return largest_index(txn, {index_names::ca_roots});
}

std::string pending_ca_key(const read_transaction& txn) {
  const auto row = txn.get<ca_configuration_table>("pending");
  return row ? row->pending_key() : "";
}

std::optional<messages::CaRootSet> signing_root(const read_transaction& txn) {
  return txn.get<ca_root_table>("active");
}

}  // namespace troupe::storage
