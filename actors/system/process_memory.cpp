#include "actors/system/process_memory.hpp"

#include <fstream>
#include <limits>
#include <string>

namespace troupe::actors {

process_memory read_process_memory() {
  std::ifstream status("/proc/self/status");
  process_memory found;
  std::string name;
  while (status >> name) {
    std::uint64_t* const bytes = name == "RssAnon:"  ? &found.anonymous_bytes
                                 : name == "VmSwap:" ? &found.swapped_bytes
                                 : name == "VmRSS:"  ? &found.resident_bytes
                                                     : nullptr;
    if (bytes != nullptr && status >> *bytes)
      *bytes *= 1024;
    status.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
  }
  return found;
}

}  // namespace troupe::actors
