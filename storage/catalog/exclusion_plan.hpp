// Which instances of unresponsive nodes leave discovery. An exclusion is a critical check on the
// instance, so every reader honors it, older agents too.
#pragma once

#include <cstddef>
#include <map>
#include <set>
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
  std::set<std::string> standing;  // the keys of the checks that exist and stay
};

// In an instance's metadata. With any value but true, it is never excluded.
inline constexpr const char* exclusion_meta = "exclude-unresponsive";

struct exclusion_exceptions {
  std::set<std::string> responding = {};  // nodes that are only held, after repeated failures
  std::set<std::string> ended = {};       // the keys of checks that an operator has deregistered
};

std::vector<messages::HealthCheck> read_exclusions(const transaction& txn);

// `unresponsive` has the check's output for each node; with an empty one, the node only keeps the
// exclusions that it has. A service loses at most half of its passing instances, and at most half
// of those that are not critical. No tag or resolver subset loses its last instance.
exclusion_plan plan_exclusions(const transaction& txn,
                               const std::map<std::string, std::string>& unresponsive,
                               const exclusion_exceptions& exceptions = {});

}  // namespace troupe::storage
