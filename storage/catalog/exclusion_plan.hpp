// Which instances of unresponsive nodes leave discovery. An exclusion is a critical check on the
// instance, so every reader honors it, older agents too.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "messages/txn/txn.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

struct exclusion_plan {
  // Fits a log entry, with the removals first. Plan again after applying it, until it is empty.
  messages::Txn changes;
  // Otherwise healthy instances on those nodes.
  std::size_t excluded = 0;
  std::size_t retained = 0;
};

std::vector<messages::HealthCheck> read_exclusions(const transaction& txn);

// `unresponsive` has the check's output for each node; with an empty one, the node only keeps the
// exclusions that it has. A service loses at most half of its passing instances, and at most half
// of those that are not critical.
exclusion_plan plan_exclusions(const transaction& txn,
                               const std::map<std::string, std::string>& unresponsive);

}  // namespace troupe::storage
