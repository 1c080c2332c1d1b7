#include "storage/catalog/mesh_gateways.hpp"

#include <string_view>

#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/entity_indexes.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::storage {

std::uint64_t mesh_gateways_index(const read_transaction& txn) {
  return entity_index(txn, mesh_gateways_changed);
}

std::uint64_t read_mesh_gateways(const read_transaction& txn, messages::ServiceHealth& out) {
  const std::string kind = "mesh-gateway";
  messages::DatacenterUsage usage;
  read_usage(txn, usage);
  auto left = usage.connect_service_instances().at(kind);
  for (auto rows = txn.scan<service_table>(); left > 0 && rows.next();) {
    if (rows.raw().find(kind) == std::string_view::npos)
      continue;
    if (const auto row = rows.value(); row.kind() == kind) {
      *out.add_instances() = whole_instance(txn, row);
      --left;
    }
  }
  return mesh_gateways_index(txn);
}

}  // namespace troupe::storage
