#include "actors/runtime/timer_queue.hpp"

#include <chrono>

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

TEST(delay_until, is_zero_for_every_time_in_the_past) {
  using namespace std::chrono_literals;
  using time_point = std::chrono::steady_clock::time_point;
  const time_point now(1h);
  EXPECT_EQ(delay_until(time_point(now + 3s), now), 3s);
  EXPECT_EQ(delay_until(time_point(now - 3s), now), 0s);
  EXPECT_EQ(delay_until(time_point::min(), now), 0s);
}

}  // namespace
}  // namespace troupe::actors
