// This process in the words of Prometheus' own client libraries: "process_open_fds" and its like,
// which have no prefix of ours.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::actors {

struct process_facts {
  double cpu_seconds = 0;
  double start_unix_s = 0;
  std::uint64_t open_files = 0;
  std::uint64_t open_files_max = 0;
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
};

process_facts read_process_facts(std::int64_t unix_now_ns);

// What /proc/self/stat says: ticks from the machine's start to this process', bytes and pages.
struct process_stat {
  std::uint64_t start_ticks = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t resident_pages = 0;
};
// All 0: it is no such text.
process_stat parse_process_stat(std::string_view text);

std::string to_prometheus(const process_facts& facts);

}  // namespace troupe::actors
