// exclude_unresponsive_nodes in whole pools, in virtual time.
#include <gtest/gtest.h>

#include "bench/gossip_scale/discovery_report.hpp"
#include "bench/gossip_scale/statistics.hpp"

namespace troupe::gossip_scale::exclusion_cases {
namespace {

using namespace std::chrono_literals;

class simulated_exclusion : public ::testing::Test {
 protected:
  simulated_exclusion() {
    what_.members = 48;
    what_.settings = swim::swim_settings::lan();
    what_.quiesce = 2s;
    what_.duration = 30s;
    what_.measures_discovery = true;
    what_.exclusion.emplace();
  }

  figures five_runs() const {
    const std::atomic<bool> stop{false};
    figures sum;
    for (std::uint64_t seed = 1; seed <= 5; ++seed)
      sum.add(run(what_, seed, stop));
    return sum;
  }

  scenario what_;
};

TEST_F(simulated_exclusion, takes_under_a_second_at_any_size_and_hands_over_to_gossip) {
  what_.crashes = 1;
  what_.network.loss = 0.02;
  for (const auto members : {3U, 8U, 100U}) {
    what_.members = members;
    const auto seen = five_runs().discovery;
    EXPECT_EQ(seen.exclusion_s.size(), 5U);
    EXPECT_EQ(seen.changes, 5U) << members;
    EXPECT_LT(percentile(seen.exclusion_s, 50), 1);
    EXPECT_LT(percentile(seen.exclusion_s, 100), 3);
    EXPECT_EQ(seen.wrongly_excluded_node_s, 0);
  }
}

TEST_F(simulated_exclusion, takes_a_rack_in_one_change) {
  what_.rack_members = 8;
  const auto seen = five_runs().discovery;
  EXPECT_EQ(seen.exclusion_s.size(), 40U);
  EXPECT_EQ(seen.changes, 5U);
}

TEST_F(simulated_exclusion, spares_the_subjects_of_slow_observers) {
  for (const auto kind : {standstill::blocked_io, standstill::stopped}) {
    what_.anomalies = {.members = 16, .length = 2s, .interval = 256ms, .kind = kind};
    EXPECT_EQ(five_runs().discovery.wrongly_excluded_node_s, 0);
  }
}

TEST_F(simulated_exclusion, does_not_overload_a_slow_member) {
  what_.slow_members = 4;
  what_.slow_handling_time = 30ms;
  EXPECT_EQ(five_runs().discovery.changes, 0U);
}

TEST_F(simulated_exclusion, costs_under_600_bytes_a_second) {
  const auto with = sent_bytes_per_second(five_runs(), what_.members);
  what_.exclusion.reset();
  EXPECT_NEAR(with - sent_bytes_per_second(five_runs(), what_.members), 540, 60);
}

TEST(discovery_meter, tells_right_from_wrong_exclusions) {
  using state = discovery_meter::node_state;
  discovery_meter meter(2);
  meter.set(0, &state::is_faulty, true, 1);
  meter.set(0, &state::is_excluded, true, 3);
  meter.set(1, &state::is_excluded, true, 3);
  meter.set(0, &state::is_failed, true, 5);
  meter.set(1, &state::is_excluded, false, 7);
  const auto seen = meter.finish(9);
  EXPECT_EQ(seen.exclusion_s, std::vector<double>{2});
  EXPECT_EQ(seen.changes, 1U);
  EXPECT_DOUBLE_EQ(seen.wrongly_excluded_percent(), 40);
}

}  // namespace
}  // namespace troupe::gossip_scale::exclusion_cases
