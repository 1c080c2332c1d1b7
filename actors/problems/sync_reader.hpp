// Reads the locks of Kubernetes syncs from a server's state.
#pragma once

#include <vector>

#include "actors/problems/sync_rules.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::problems {

std::vector<sync_lock> read_sync_locks(const storage::read_transaction& txn);

}  // namespace troupe::actors::problems
