#include "actors/raft_peer/apply_lag.hpp"

#include <chrono>
#include <cstdint>

#include <gtest/gtest.h>

namespace troupe::actors::raft::apply_lag_cases {
namespace {

using namespace std::chrono_literals;

struct apply_lag_test : testing::Test {
  apply_lag lag;
  elapsed_clock::time_point now{50s};
  std::uint64_t committed = 10'000;

  // The leader commits an entry every 50 ms. In how many of those steps the follower was behind.
  int follow(int steps, std::uint64_t entries_behind) {
    int behind = 0;
    for (int step = 0; step < steps; ++step) {
      now += 50ms;
      ++committed;
      lag.observe({committed}, {committed - entries_behind}, now);
      behind += lag.is_behind() ? 1 : 0;
    }
    return behind;
  }
};

TEST_F(apply_lag_test, a_lag_below_two_seconds_is_tolerated) {
  EXPECT_EQ(follow(500, 0), 0);
  EXPECT_EQ(follow(500, 39), 0);
}

TEST_F(apply_lag_test, a_constant_lag_is_reported_without_a_gap_until_it_ends) {
  EXPECT_EQ(follow(41, 100), 0);
  EXPECT_EQ(follow(1000, 100), 1000);
  follow(3, 0);
  EXPECT_FALSE(lag.is_behind());
}

TEST_F(apply_lag_test, a_silence_of_the_leader_is_no_lag) {
  follow(1, 1);
  now += 1h;
  EXPECT_EQ(follow(10, 0), 0);
}

}  // namespace
}  // namespace troupe::actors::raft::apply_lag_cases
