#include "deploy/agent/node/resource_plan.hpp"

#include <fstream>
#include <map>
#include <tuple>

#include <gtest/gtest.h>

#include "tests/support/temporary_directory.hpp"

namespace troupe::agent::resource_plan_cases {
namespace {

constexpr std::uint64_t mib = 1 << 20;
constexpr host_resources large{.cores = 128, .memory_bytes = 65'536 * mib};

auto limits_in(const std::string& cgroups, const std::map<std::string, std::string>& files) {
  const tests::temporary_directory root;
  const auto write = [&](const std::string& name, const std::string& text) {
    std::filesystem::create_directories((root.path() / name).parent_path());
    std::ofstream(root.path() / name) << text << '\n';
  };
  write("proc/self/cgroup", cgroups);
  for (const auto& [name, text] : files)
    write("sys/fs/cgroup/" + name, text);
  const auto found = within_cgroups(large, root.path());
  return std::tuple(found.cores, found.memory_bytes, found.tasks);
}

TEST(host_resources, are_the_lowest_limits_of_all_ancestors) {
  EXPECT_EQ(limits_in("0::/a/b:c", {{"a/b:c/cpu.max", "150000 100000"},
                                    {"a/cpu.max", "max 100000"},
                                    {"a/b:c/memory.max", "max"},
                                    {"a/memory.high", "4096"},
                                    {"pids.max", "100"}}),
            std::tuple(2U, 4096U, 100U));
  EXPECT_EQ(limits_in("2:memory:/hidden\n1:cpu,cpuacct:/a",
                      {{"memory/memory.limit_in_bytes", "8192"},
                       {"cpu,cpuacct/a/cpu.cfs_quota_us", "1000"},
                       {"cpu,cpuacct/a/cpu.cfs_period_us", "100000"}}),
            std::tuple(1U, 8192U, UINT64_MAX));
}

TEST(host_resources, are_the_machines_without_a_readable_limit) {
  const std::tuple all(large.cores, large.memory_bytes, large.tasks);
  EXPECT_EQ(limits_in("", {}), all);
  EXPECT_EQ(limits_in("0::/", {{"cpu.max", "5 0"}, {"memory.max", ""}, {"pids.max", "x"}}), all);
  EXPECT_EQ(limits_in("1:cpu:/", {{"cpu/cpu.cfs_quota_us", "-1"}, {"cpu/cpu.cfs_period_us", "1"}}),
            all);
}

TEST(resource_plan, follows_the_role_the_limits_and_the_setting) {
  const auto of = [](const host_resources& host, bool is_server, std::size_t setting = 0) {
    const auto plan = plan_resources(host, is_server, setting);
    return std::array{plan.io_threads, plan.scheduler_threads, plan.workers,
                      plan.cache_bytes / mib};
  };
  using plan = std::array<std::size_t, 4>;
  EXPECT_EQ(of(large, true), (plan{8, 8, 4, 512}));
  EXPECT_EQ(of(large, false), (plan{1, 2, 4, 256}));
  EXPECT_EQ(of(large, false), of({.cores = 2}, false));
  EXPECT_EQ(of(large, false, 16), (plan{16, 8, 4, 256}));
  EXPECT_EQ(of({.cores = 128, .tasks = 100}, true), (plan{4, 4, 4, 512}));
  EXPECT_EQ(of({.cores = 128, .memory_bytes = 128 * mib}, false), (plan{1, 2, 1, 32}));
  EXPECT_EQ(of({.cores = 1, .memory_bytes = 32 * mib, .tasks = 1}, true), (plan{1, 2, 1, 8}));
}

}  // namespace
}  // namespace troupe::agent::resource_plan_cases
