// The process at this moment: its memory and its threads, as pprof reads them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::actors::profiles {

struct thread_facts {
  int id = 0;
  std::string name;
  std::uint64_t ran_ns = 0;  // since it began
};
std::vector<thread_facts> all_threads();

// Who asked for which memory is not kept: it is one sum.
std::string memory_profile();
// Waits for each thread's stack.
std::string thread_profile();

// Which file's code is at which address.
std::string mapped_files();

}  // namespace troupe::actors::profiles
