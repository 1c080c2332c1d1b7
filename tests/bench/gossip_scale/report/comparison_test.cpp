#include "bench/gossip_scale/report/comparison.hpp"

#include <gtest/gtest.h>

namespace troupe::gossip_scale::comparison_cases {

comparison_plan plan_for(std::uint32_t members, double loss, double effort = 1) {
  report_options options;
  options.members = members;
  options.loss = loss;
  options.effort = effort;
  return plan_comparison(options);
}

TEST(comparison, has_fewer_runs_in_larger_pools_but_enough_crashes_for_a_median) {
  for (const std::uint32_t members : {3U, 128U, 1000U, 10'000U, 100'000U}) {
    for (const double loss : {0.0, 0.3}) {
      const auto plan = plan_for(members, loss).crashes;
      EXPECT_EQ(plan.what.members, members);
      EXPECT_GE(plan.runs * plan.what.crashes, 6U) << members;
      EXPECT_LE(plan.runs * members, std::max(30'000U, members)) << members;
    }
  }
}

TEST(comparison, effort_multiplies_the_runs) {
  const auto usual = plan_for(128, 0.01);
  const auto more = plan_for(128, 0.01, 10);
  EXPECT_EQ(more.crashes.runs, 10 * usual.crashes.runs);
  EXPECT_EQ(more.slow_members.runs, 10 * usual.slow_members.runs);
  EXPECT_GT(more.loss_only.runs, 9 * usual.loss_only.runs);
}

TEST(comparison, a_run_with_crashes_ends_once_all_have_left_discovery) {
  const std::atomic<bool> stop{false};
  const auto found = run(plan_for(256, 0).crashes.what, 1, stop);
  ASSERT_EQ(found.discovery.exclusion_s.size(), 2U);
  EXPECT_NEAR(found.virtual_s, 3 + found.discovery.exclusion_s.back(), 1);
}

TEST(comparison, a_false_failure_is_neither_an_exclusion_nor_the_failure_of_a_faulty_node) {
  using state = discovery_meter::node_state;
  discovery_meter meter(3);
  meter.set(0, &state::is_excluded, true, 1);
  meter.set(1, &state::is_faulty, true, 1);
  meter.set(1, &state::is_failed, true, 2);
  meter.set(1, &state::is_faulty, false, 3);  // restarted, and not back yet
  EXPECT_EQ(meter.finish(3).false_failures, 0U);
  for (const bool is_failed : {true, true, false, true})
    meter.set(2, &state::is_failed, is_failed, 4);
  EXPECT_EQ(meter.finish(5).false_failures, 2U);
}

}  // namespace troupe::gossip_scale::comparison_cases
