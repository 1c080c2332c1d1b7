#include "actors/rpc/router/retry_schedule.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::router::retry_schedule_cases {
namespace {

using namespace std::chrono_literals;

messages::ReadOptions waits(std::chrono::milliseconds wait) {
  messages::ReadOptions options;
  options.set_min_index(5);
  options.set_wait_ms(wait.count());
  return options;
}

struct retry_schedule_test : testing::Test {
  time_point now{1h};

  // Fails again and again from now on, at once each time; for how long it is tried.
  nanoseconds fails_on_end(retry_schedule& schedule) {
    const auto began = now;
    while (const auto pause = schedule.on_failed(now)) {
      now += *pause;
      schedule.on_sent(now);
    }
    return now - began;
  }
};

TEST_F(retry_schedule_test, gives_up_when_the_hold_time_is_over_since_the_first_failure) {
  retry_schedule schedule(now, 7s);
  now += 3s;
  const auto tried = fails_on_end(schedule);
  EXPECT_GT(tried, 6s);
  EXPECT_LE(tried, 7s);
}

TEST_F(retry_schedule_test, pauses_longer_the_longer_it_fails) {
  retry_schedule schedule(now, 7s);
  EXPECT_EQ(schedule.on_failed(now), 25ms);
  EXPECT_EQ(schedule.on_failed(now += 800ms), 100ms);
  EXPECT_EQ(schedule.on_failed(now += 5s), nanoseconds(7s) / 16);
}

TEST_F(retry_schedule_test, of_a_blocking_query_lasts_for_its_wait_and_the_hold_time) {
  retry_schedule schedule(now, 7s, waits(160s));
  const auto tried = fails_on_end(schedule);
  EXPECT_GT(tried, 176s);  // 160 s, up to a sixteenth more, 7 s
  EXPECT_LE(tried, 177s);
}

TEST_F(retry_schedule_test, of_a_blocking_query_begins_with_short_pauses_after_each_restart) {
  retry_schedule schedule(now, 7s, waits(60s));
  for (int restart = 0; restart < 5; ++restart) {
    EXPECT_EQ(schedule.on_failed(now += 10s), 25ms);
    schedule.on_sent(now);
  }
  EXPECT_EQ(schedule.wait_left(now), 10s);
  EXPECT_EQ(schedule.wait_left(now + 1min), 1ms) << "0 would be the default";
}

TEST_F(retry_schedule_test, of_the_request_cache_ends_soon_without_a_server_but_not_by_restarts) {
  auto options = waits(10min);
  options.mutable_cache()->set_use(true);
  retry_schedule schedule(now, 7s, options);
  for (int restart = 0; restart < 5; ++restart) {
    EXPECT_TRUE(schedule.on_failed(now += 10s));
    schedule.on_sent(now);
  }
  EXPECT_LE(fails_on_end(schedule), 7s);
}

TEST_F(retry_schedule_test, keeps_a_wait_within_what_a_server_allows) {
  const retry_schedule longest(now, 7s, waits(48h));
  EXPECT_EQ(longest.wait_left(now), 24h);
  const retry_schedule unsaid(now, 7s, waits(0s));
  EXPECT_EQ(unsaid.wait_left(now), 5min);
}

// Servers that hold it without a leader would go on for ever.
TEST_F(retry_schedule_test, ends_though_every_try_takes_long) {
  retry_schedule schedule(now, 7s, waits(10s));
  const auto began = now;
  while (schedule.on_failed(now += 6s))
    schedule.on_sent(now);
  EXPECT_LT(now - began, 10s * 17 / 16 + 7s + 6s + 6s);
}

}  // namespace
}  // namespace troupe::actors::router::retry_schedule_cases
