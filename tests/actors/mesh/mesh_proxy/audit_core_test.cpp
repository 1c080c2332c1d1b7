#include "actors/mesh/mesh_proxy/audit_core.hpp"

#include <gtest/gtest.h>

#include "tests/support/counted_limits.hpp"

namespace troupe::actors::mesh_proxy {
namespace {

class audit_core_test : public testing::Test {
 protected:
  int due() { return core.take_due("db", now).connections_size(); }

  audit_core core;
  audit_core::time_point now{};
};

TEST_F(audit_core_test, skips_a_name_that_would_fail_the_whole_report) {
  EXPECT_FALSE(core.observe("*", "dc1", true));
  EXPECT_FALSE(core.observe("web", "a/b", true));
  EXPECT_EQ(due(), 0);
}

TEST_F(audit_core_test, reports_each_source_and_decision_at_once) {
  EXPECT_TRUE(core.observe("web", "dc2", true));
  EXPECT_FALSE(core.observe("web", "dc2", true));
  const auto report = core.take_due("db", now);
  EXPECT_EQ(
      report.ShortDebugString(),
      R"(connections { source: "web" destination: "db" allowed: true source_datacenter: "dc2" })");
  EXPECT_TRUE(core.observe("web", "dc2", false));
  EXPECT_EQ(due(), 1);
}

TEST_F(audit_core_test, repeats_after_the_interval_only_while_in_use) {
  core.observe("web", "dc1", true);
  EXPECT_EQ(due(), 1);
  core.observe("web", "dc1", true);
  now += audit_core::repeat_interval - std::chrono::seconds(1);
  EXPECT_EQ(due(), 0);
  now += std::chrono::seconds(1);
  EXPECT_EQ(due(), 1);
  now += audit_core::repeat_interval;
  EXPECT_EQ(due(), 0);
  EXPECT_TRUE(core.observe("web", "dc1", true));
}

TEST_F(audit_core_test, reports_again_after_a_failure) {
  core.observe("web", "dc1", true);
  core.on_failure(core.take_due("db", now));
  EXPECT_EQ(due(), 1);
  EXPECT_EQ(due(), 0);
}

TEST_F(audit_core_test, splits_many_sources_into_several_reports) {
  for (int at = 0; at <= audit_core::report_size_max; ++at)
    core.observe(std::to_string(at), "dc1", true);
  EXPECT_EQ(due(), audit_core::report_size_max);
  EXPECT_EQ(due(), 1);
}

TEST_F(audit_core_test, counts_a_source_beyond_its_limit) {
  tests::counted_limits reached;
  for (std::size_t i = 0; i <= audit_core::sources_max; ++i)
    ASSERT_EQ(core.observe("s" + std::to_string(i), "dc1", true), i < audit_core::sources_max);
  EXPECT_TRUE(reached.has_only("observed_sources_max"));
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
