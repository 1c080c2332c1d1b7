#include "actors/gossip_member/reachability.hpp"

#include <gtest/gtest.h>

#include "tests/actors/gossip_member/swim/one_core.hpp"

namespace troupe::actors::gossip::swim::reachability_cases {
namespace {

// No other member responds meanwhile.
bool reports_udp_within(one_core& pool, reachability& judge, nanoseconds time) {
  bool is_reported = false;
  for (const auto end = pool.now + time; pool.core.next_deadline() <= end;) {
    pool.now = std::max(pool.now, pool.core.next_deadline());
    pool.core.tick(pool.now);
    is_reported |= judge.update(pool.core.counters(), pool.now).is_udp_blocked;
    pool.take_output();
    is_reported |= judge.update(pool.core.counters(), pool.now).is_udp_blocked;
  }
  return is_reported;
}

TEST(reachability, does_not_blame_udp_when_other_members_go_away) {
  for (const auto& settings : {swim_settings::lan(), swim_settings::wan()}) {
    for (int seconds = 0; seconds < 10; ++seconds) {
      one_core pool{settings};
      reachability judge;
      pool.meet({"a", "b", "c", "d", "e"});
      for (const auto* each : {"a", "b", "c", "d"}) {
        pool.hear_suspect(each, 1, "e");
        EXPECT_FALSE(reports_udp_within(pool, judge, std::chrono::seconds{seconds})) << seconds;
      }
      EXPECT_FALSE(reports_udp_within(pool, judge, 10min)) << seconds;
    }
  }
}

TEST(reachability, blames_udp_when_a_member_stops_receiving_its_own_pings) {
  one_core pool;
  reachability judge;
  pool.meet({"a", "b", "c", "d", "e"});
  ASSERT_FALSE(reports_udp_within(pool, judge, 2s));
  pool.is_deaf_to_itself = true;
  EXPECT_TRUE(reports_udp_within(pool, judge, 30s));
}

}  // namespace
}  // namespace troupe::actors::gossip::swim::reachability_cases
