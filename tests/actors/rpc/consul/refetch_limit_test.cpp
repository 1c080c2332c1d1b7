#include "actors/rpc/consul/refetch_limit.hpp"

#include <vector>

#include <gtest/gtest.h>

namespace troupe::actors::consul {

namespace {

using namespace std::chrono_literals;

// The delay of each fetch, for a result that has always changed by then.
std::vector<std::chrono::nanoseconds> refetch_delays(std::size_t bytes,
                                                     std::chrono::seconds pause) {
  refetch_limit limit;
  refetch_limit::time_point now;
  std::vector<std::chrono::nanoseconds> delays;
  for (int i = 0; i < 4; ++i) {
    limit.on_response("web", bytes, now);
    EXPECT_EQ(limit.delay("db", now), 0s);
    delays.push_back(limit.delay("web", now));
    now += delays.back() + pause;
  }
  return delays;
}

TEST(refetch_limit, only_a_large_result_that_changes_often_is_delayed) {
  using delays = std::vector<std::chrono::nanoseconds>;
  constexpr auto rate = refetch_limit::bytes_per_second;
  EXPECT_EQ(refetch_delays(4 * rate, 0s), (delays{0s, 4s, 4s, 4s}));
  EXPECT_EQ(refetch_delays(4 * rate, 4s), delays(4));
  EXPECT_EQ(refetch_delays(refetch_limit::free_bytes, 0s), delays(4));
  EXPECT_EQ(refetch_delays(100 * rate, 0s), (delays{0s, 10s, 10s, 10s}));
}

}  // namespace

}  // namespace troupe::actors::consul
