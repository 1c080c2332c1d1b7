// A hash that is equal on all servers that have applied the same entries.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// SHA-256 in hexadecimal digits; unset: cancelled. A state that cannot be read to its end gets a
// hash that no sound state has.
std::optional<std::string> hash_state(const transaction& state, const std::atomic<bool>& cancelled);

}  // namespace troupe::storage
