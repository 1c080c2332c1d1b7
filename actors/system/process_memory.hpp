// This process's memory, as the system counts it. Whatever allocator the program has.
#pragma once

#include <cstdint>

namespace troupe::actors {

struct process_memory {
  std::uint64_t anonymous_bytes = 0;  // resident, and no file stands behind it
  std::uint64_t swapped_bytes = 0;
  std::uint64_t resident_bytes = 0;  // with files that are mapped, which are the system's to take
};
process_memory read_process_memory();

}  // namespace troupe::actors
