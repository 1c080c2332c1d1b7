// The instances of kind mesh-gateway.
#pragma once

#include <cstdint>
#include <string>

#include "messages/catalog/catalog.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// The index and the topic of these instances, with their nodes and checks.
inline const std::string mesh_gateways_changed = "mesh_gateways";

std::uint64_t mesh_gateways_index(const read_transaction& txn);
// Scans the instances of all services, unless there is no gateway. Returns mesh_gateways_index().
std::uint64_t read_mesh_gateways(const read_transaction& txn, messages::ServiceHealth& out);

}  // namespace troupe::storage
