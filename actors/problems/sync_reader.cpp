#include "actors/problems/sync_reader.hpp"

#include "messages/catalog/kubernetes_sync.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/kv/tables.hpp"

namespace troupe::actors::problems {

namespace {

using storage::service_table;

// This runs every second, and others may write under the prefix too.
constexpr int sync_keys_read_max = 1000;

}  // namespace

std::vector<sync_lock> read_sync_locks(const storage::read_transaction& txn) {
  std::vector<sync_lock> locks;
  const std::string prefix(m::kubernetes_sync::lock_key_prefix);
  auto rows = txn.scan<storage::kv_table>(prefix);
  for (int count = 0; count < sync_keys_read_max && rows.next(); ++count) {
    const std::string node(m::kubernetes_sync::node_of_lock(rows.key()));
    if (node.empty() || !txn.contains<storage::node_table>(storage::node_table::key(node)))
      continue;
    const auto entry = rows.value();
    locks.push_back(
        {.node = node,
         .heartbeat = entry.value().substr(0, text_bytes_max),
         .is_held = !entry.session().empty(),
         .has_instances = txn.scan<service_table>(service_table::of_node(node)).next()});
  }
  return locks;
}

}  // namespace troupe::actors::problems
