#include "actors/replication/lag_clock.hpp"

#include <chrono>

#include <gtest/gtest.h>

namespace troupe::actors::replication::lag_clock_cases {
namespace {

using namespace std::chrono_literals;

const lag_clock::time_point start{1h};

TEST(lag_clock, grows_until_the_first_round_is_applied) {
  lag_clock clock(start);
  clock.on_response(start + 1s);
  EXPECT_EQ(clock.lag(start + 20s), 20s);
  clock.on_applied(start + 20s, 7s);
  EXPECT_EQ(clock.lag(start + 26s), 0s);
}

TEST(lag_clock, counts_from_the_last_response_once_the_source_is_overdue_or_fails) {
  lag_clock clock(start);
  clock.on_response(start + 1s);
  clock.on_applied(start + 2s, 7s);
  EXPECT_EQ(clock.lag(start + 9s), 8s);
  clock.on_failure();
  EXPECT_EQ(clock.lag(start + 3s), 2s);
}

TEST(lag_clock, includes_changes_that_waited_for_a_long_round_but_not_idle_time) {
  lag_clock busy(start);
  busy.on_response(start);
  busy.on_applied(start + 30s, 7s);
  auto idle = busy;
  busy.on_response(start + 30s);
  EXPECT_EQ(busy.lag(start + 35s), 35s);
  idle.on_response(start + 34s);
  EXPECT_EQ(idle.lag(start + 35s), 1s);
}

}  // namespace
}  // namespace troupe::actors::replication::lag_clock_cases
