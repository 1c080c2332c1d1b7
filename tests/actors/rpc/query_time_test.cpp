#include "actors/rpc/query_time.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(query_time, is_what_was_asked_for_within_reason_or_the_default) {
  EXPECT_EQ(query_time(1'200'000), seconds(1200)) << "max_query_time may be longer";
  EXPECT_EQ(query_time(std::int64_t{1} << 62), query_time_max);
  EXPECT_EQ(query_time(0), seconds(300));
  EXPECT_EQ(query_time(-5), seconds(300));
}

TEST(jitter, adds_up_to_a_sixteenth) {
  std::minstd_rand random(7);
  milliseconds longest{0};
  for (int i = 0; i < 1000; ++i) {
    const auto wait = with_jitter(milliseconds(1600), random);
    EXPECT_GE(wait, milliseconds(1600));
    longest = std::max(longest, wait);
  }
  EXPECT_EQ(longest, with_most_jitter(milliseconds(1600)));
  EXPECT_EQ(longest, milliseconds(1700));
}

}  // namespace
}  // namespace troupe::actors
