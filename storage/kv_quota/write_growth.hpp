// What a command would add to the state, if it were applied now.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "messages/command.pb.h"
#include "storage/kv_quota/quota_rows.hpp"

namespace troupe::storage {

// By key; negative where it shrinks. The release of a lock counts as nothing.
std::map<std::string, kv_usage> kv_growth_of(const transaction& txn,
                                             const messages::Command& command);

struct catalog_growth {
  bool has_checks = false;                        // it writes some
  bool has_new_rows = false;                      // a node, an instance or a check
  std::map<std::string, std::int64_t> instances;  // by service
};
catalog_growth catalog_growth_of(const transaction& txn, const messages::Command& command);

// Whether the two functions above understand it.
bool has_growth_estimate(const messages::Command& command);

}  // namespace troupe::storage
