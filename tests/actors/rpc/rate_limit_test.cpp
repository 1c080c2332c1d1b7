#include "actors/rpc/rate_limit.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct rate_limit_test : testing::Test {
  rate_limit::time_point now{1h};

  int taken(rate_limit& from, int tries = 100) {
    int count = 0;
    while (tries-- > 0)
      count += from.take(now) ? 1 : 0;
    return count;
  }
};

TEST_F(rate_limit_test, gives_the_burst_at_once_and_then_its_rate) {
  rate_limit limit(2, 5);
  EXPECT_EQ(taken(limit), 5);
  now += 499ms;
  EXPECT_EQ(taken(limit), 0);
  now += 1ms;
  EXPECT_EQ(taken(limit), 1);
  now += 1h;
  EXPECT_EQ(taken(limit), 5) << "no more than the burst is saved up";
}

TEST_F(rate_limit_test, has_no_bound_below_zero_and_gives_nothing_at_zero) {
  rate_limit limit;
  EXPECT_EQ(taken(limit), 100);
  limit.set(0, 10);
  EXPECT_EQ(taken(limit), 0);
  limit.set(-1, 10);
  EXPECT_EQ(taken(limit), 100);
  limit.set(1000, 0);
  EXPECT_EQ(taken(limit), 1) << "a burst is at least one";
}

}  // namespace
}  // namespace troupe::actors
