#include "storage/cluster/read_autopilot.hpp"

#include "storage/cluster/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

std::uint64_t read_autopilot(const read_transaction& txn, messages::AutopilotConfigurations& out) {
  if (auto current = txn.get<autopilot_table>("current"))
    *out.add_configurations() = *std::move(current);
  return largest_index(txn, {index_names::autopilot});
}

bool excludes_nodes_by_default(const read_transaction& txn) {
  const auto current = txn.get<autopilot_table>("current");
  return current && current->excludes_nodes();
}

}  // namespace troupe::storage
