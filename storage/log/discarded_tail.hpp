// What a start has cleared behind the log's last whole batch.
#pragma once

#include <cstdint>

namespace troupe::storage {

struct discarded_tail {
  std::uint64_t bytes = 0;
  bool was_complete = false;  // damage, not a torn write: it may have been acknowledged
};

}  // namespace troupe::storage
