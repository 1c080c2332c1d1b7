// Finds a snapshot restore that may have undone revocations.
#pragma once

#include <string>
#include <vector>

#include "actors/problems/kinds.hpp"
#include "actors/telemetry/conditions.hpp"
#include "messages/cluster/history.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::problems {

// A notice for an hour after a restore of tokens or intentions, unless the cluster is adopted.
std::vector<condition> restore_conditions(const storage::environment& state, m::history_id history,
                                          const std::string& datacenter, unix_time now);

}  // namespace troupe::actors::problems
