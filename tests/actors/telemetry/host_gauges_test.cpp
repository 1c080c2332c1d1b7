#include "actors/telemetry/host_gauges.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

TEST(cpu_times, are_of_each_processor_and_not_of_all_together) {
  const auto times = parse_cpu_times(
      "cpu  10 0 10 10 10 0 0 0 0 0\n"
      "cpu0 1 2 3 4 5 6 7 8 9 10\n"
      "cpu1 100 0 0 0\n"
      "intr 5 6\n");
  ASSERT_EQ(times.size(), 2U);
  const auto& first = times.at("cpu0");
  EXPECT_EQ(first.user, 3U);
  EXPECT_EQ(first.system, 3U);
  EXPECT_EQ(first.idle, 4U);
  EXPECT_EQ(first.iowait, 5U);
  EXPECT_EQ(first.all, 36U);
  EXPECT_EQ(times.at("cpu1").all, 100U);
  EXPECT_TRUE(parse_cpu_times("").empty());
}

TEST(host_gauges, show_the_machine_and_the_disk_of_a_folder) {
  metrics_registry registry;
  host_gauges gauges(registry, "/tmp");
  gauges.update();
  std::map<std::string, double> shown;
  for (const auto& each : registry.totals().gauges) {
    shown[each.name.path] = each.value;
    if (each.name.path.starts_with("host.disk")) {
      EXPECT_EQ(each.name.labels, (metric_labels{{"path", "/tmp"}}));
    }
  }
  EXPECT_GT(shown.at("host.memory.total"), shown.at("host.memory.free"));
  EXPECT_GE(shown.at("host.disk.size"), shown.at("host.disk.used"));
  EXPECT_GT(shown.at("host.uptime"), 0);
}

}  // namespace
}  // namespace troupe::actors
