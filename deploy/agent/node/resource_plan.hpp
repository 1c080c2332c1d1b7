// The threads and memory that an agent allows itself, from its role and its host.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>

namespace troupe::agent {

struct host_resources {
  std::size_t cores = 1;
  std::uint64_t memory_bytes = UINT64_MAX;
  std::uint64_t tasks = UINT64_MAX;  // processes and threads
};

// The machine's, within the CPU affinity and the cgroups.
host_resources read_host_resources();
// Applies the limits of this process's cgroups and their ancestors, of version 1 or 2.
host_resources within_cgroups(host_resources host, const std::filesystem::path& root);

struct resource_plan {
  std::size_t io_threads = 1;
  std::size_t scheduler_threads = 2;
  std::size_t workers = 1;  // of each I/O thread
  std::size_t cache_bytes = 0;
  std::size_t unread_response_bytes = 0;
};

// `io_threads`: the setting; 0 chooses.
resource_plan plan_resources(const host_resources& host, bool is_server, std::size_t io_threads);

}  // namespace troupe::agent
