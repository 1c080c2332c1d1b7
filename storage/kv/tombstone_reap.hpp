// Removes old tombstones in bounded transactions. Servers may differ in their tombstones, so only
// the first share needs to be in the batch of the command.
#pragma once

#include <cstdint>
#include <string>

#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

struct tombstone_reap {
  std::uint64_t up_to_index = 0;
  std::string next_key = {};

  // True: more are left.
  bool erase_some(write_transaction& txn);
};

}  // namespace troupe::storage
