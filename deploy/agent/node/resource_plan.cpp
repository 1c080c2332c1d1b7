#include "deploy/agent/node/resource_plan.hpp"

#include <algorithm>
#include <fstream>
#include <string>
#include <thread>

#include <sched.h>
#include <unistd.h>

#include "messages/limits.hpp"

namespace troupe::agent {

namespace {

// The numbers in a file. UINT64_MAX: no limit, which is written "max" or -1.
std::uint64_t cgroup_limit(const std::filesystem::path& file, int position = 0) {
  std::ifstream in(file);
  std::int64_t number = 0;
  for (int at = 0; at <= position; ++at)
    in >> number;
  return in && number > 0 ? static_cast<std::uint64_t>(number) : UINT64_MAX;
}

void apply_cgroup(const std::filesystem::path& group, host_resources& host) {
  const auto quota =
      std::min(cgroup_limit(group / "cpu.max"), cgroup_limit(group / "cpu.cfs_quota_us"));
  const auto period =
      std::min(cgroup_limit(group / "cpu.max", 1), cgroup_limit(group / "cpu.cfs_period_us"));
  if (quota != UINT64_MAX && period != UINT64_MAX)
    host.cores = std::min<std::uint64_t>(host.cores, (quota + period - 1) / period);
  for (const auto* file : {"memory.max", "memory.high", "memory.limit_in_bytes"})
    host.memory_bytes = std::min(host.memory_bytes, cgroup_limit(group / file));
  host.tasks = std::min(host.tasks, cgroup_limit(group / "pids.max"));
}

}  // namespace

host_resources within_cgroups(host_resources host, const std::filesystem::path& root) {
  std::ifstream lines(root / "proc/self/cgroup");
  for (std::string id, controllers, path; std::getline(lines, id, ':') &&
                                          std::getline(lines, controllers, ':') &&
                                          std::getline(lines, path);) {
    // A container may see only the top directory, which is then its own cgroup.
    auto group = root / "sys/fs/cgroup" / controllers;
    apply_cgroup(group, host);
    for (const auto& name : std::filesystem::path(path).relative_path())
      apply_cgroup(group /= name, host);
  }
  return host;
}

host_resources read_host_resources() {
  host_resources host{.cores = std::max(1U, std::thread::hardware_concurrency())};
  if (cpu_set_t allowed{}; ::sched_getaffinity(0, sizeof(allowed), &allowed) == 0)
    host.cores = static_cast<std::size_t>(CPU_COUNT(&allowed));
  if (const auto pages = ::sysconf(_SC_PHYS_PAGES); pages > 0)
    host.memory_bytes = static_cast<std::uint64_t>(pages * ::sysconf(_SC_PAGESIZE));
  return within_cgroups(host, "/");
}

resource_plan plan_resources(const host_resources& host, bool is_server, std::size_t io_threads) {
  // A worker holds a large response in several forms at once.
  constexpr std::uint64_t bytes_per_worker = std::uint64_t{128} << 20;
  // With its workers, and a share of the other threads.
  constexpr std::uint64_t tasks_per_io_thread = 24;
  const auto workers = host.memory_bytes / bytes_per_worker;
  const auto affordable =
      std::min<std::uint64_t>({host.cores, workers, host.tasks / tasks_per_io_thread});
  if (io_threads == 0)
    io_threads = is_server ? std::clamp<std::uint64_t>(affordable, 1, 8) : 1;
  const auto share = host.memory_bytes / 4;
  return {.io_threads = io_threads,
          .scheduler_threads = std::clamp<std::size_t>(io_threads, 2, 8),
          .workers = std::clamp<std::uint64_t>(workers / io_threads, 1, 4),
          .cache_bytes = std::min(share, std::uint64_t{is_server ? 512U : 256U} << 20),
          .unread_response_bytes =
              std::min<std::uint64_t>(share, messages::limits::unfetched_answers_bytes_max)};
}

}  // namespace troupe::agent
