// Autopilot's configuration, from a read transaction.
#pragma once

#include <cstdint>

#include "messages/cluster/autopilot.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// The index at which it was last written.
std::uint64_t read_autopilot(const read_transaction& txn, messages::AutopilotConfigurations& out);

// The datacenter's default for exclude_unresponsive_nodes.
bool excludes_nodes_by_default(const read_transaction& txn);

}  // namespace troupe::storage
