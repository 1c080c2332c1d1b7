// Which folders of the key/value store are large, or have grown.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

struct prefix_size {
  std::string prefix;           // empty: the keys outside any folder
  std::uint64_t bytes = 0;      // of keys and values, with those of its subfolders
  std::uint64_t new_bytes = 0;  // of the keys among them that were created after the index
};

// The first few dozen by either size, to a depth of three. It visits every key, in constant memory.
std::vector<prefix_size> read_large_prefixes(const transaction& txn, std::uint64_t new_after_index);

}  // namespace troupe::storage
