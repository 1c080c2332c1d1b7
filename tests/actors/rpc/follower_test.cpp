#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "actors/rpc/follower_table.hpp"
#include "messages/kv/kv.pb.h"

namespace troupe::actors::follower_cases {
namespace {

using namespace std::chrono_literals;
using messages::errc;

constexpr follower<>::time_point epoch{1h};

template <class Value>
messages::KvGet next_of(follower<Value>& following) {
  messages::KvGet query;
  following.start(query);
  return query;
}

TEST(backoff, doubles_up_to_its_limit_and_adds_jitter) {
  const backoff delays{100ms, 1s, 50};
  EXPECT_EQ(delays.unreported_delay(0, 0), 100ms);
  EXPECT_EQ(delays.unreported_delay(3, 0), 800ms);
  EXPECT_EQ(delays.unreported_delay(1'000'000, 0), 1s);
  std::set<std::chrono::nanoseconds> drawn;
  for (std::uint64_t random = 0; random < 5000; ++random)
    drawn.insert(delays.unreported_delay(9, random));
  EXPECT_GT(*drawn.rbegin(), 1450ms);
  EXPECT_LE(*drawn.rbegin(), 1500ms);
}

TEST(follower, blocks_at_the_last_index_even_if_that_is_lower_or_zero) {
  follower<> following;
  EXPECT_EQ(next_of(following).options().min_index(), 0);
  following.on_response({7, 0, 50});
  const auto query = next_of(following);
  EXPECT_EQ(query.options().min_index(), 50);
  EXPECT_EQ(position_of(query.context().seen()), (state_position{7, 0, 50}));
  EXPECT_EQ(query.context().ticket(), following.ticket());
  following.on_response({8, 0, 3});
  EXPECT_EQ(next_of(following).options().min_index(), 3);
  EXPECT_NE(query.context().ticket(), following.ticket());
  following.on_response({8, 0, 0});
  EXPECT_EQ(next_of(following).options().min_index(), 1);
}

TEST(follower, keeps_its_value_through_an_outage_and_drops_it_on_a_denial) {
  follower<int> following;
  const auto fail = [&](const messages::failure& why) {
    next_of(following);
    following.on_failure(why, epoch);
  };
  EXPECT_TRUE(following.state().is_pending());
  fail({errc::no_leader, ""});
  EXPECT_TRUE(following.state().is_unknown());
  following.on_response({7, 0, 50}, 1);
  fail({errc::no_leader, ""});
  fail({errc::forbidden, "", messages::error_reason::acl_unavailable});
  EXPECT_EQ(*following.value(), 1);
  fail({errc::forbidden, ""});
  EXPECT_TRUE(following.state().is_absent());
  // It does not block, but still refuses an older state.
  const auto query = next_of(following);
  EXPECT_EQ(query.options().min_index(), 0);
  EXPECT_EQ(query.context().seen().index(), 50);
}

TEST(follower, backs_off_but_not_in_an_outage_if_so_configured) {
  follower<> following({.retry = {1s, 4s, 0}, .outage_delay = 100ms});
  const auto delay_after = [&](errc code) {
    next_of(following);
    following.retry();
    EXPECT_EQ(following.due(), follower<>::time_point::max());
    following.on_failure({code, ""}, epoch);
    return following.due() - epoch;
  };
  for (const auto expected : {1s, 2s, 4s, 4s})
    EXPECT_EQ(delay_after(errc::too_many_requests), expected);
  EXPECT_EQ(delay_after(errc::no_leader), 100ms);
  EXPECT_EQ(delay_after(errc::too_many_requests), 1s);
  following.retry();
  EXPECT_LT(following.due(), epoch);
}

TEST(follower_table, spreads_the_retries_of_queries_that_failed_together) {
  follower_table<int, follower<>> table;
  for (int key = 0; key < 100; ++key)
    table.add(key, follower<>({.retry = {1s, 1s}}));
  const auto start_until = [&](auto time) {
    int started = 0;
    table.start_due(epoch + time, [&](int /*key*/, auto& entry) {
      next_of(entry);
      ++started;
    });
    return started;
  };
  EXPECT_EQ(start_until(0s), 100);
  for (int key = 0; key < 100; ++key)
    table.update(key, [](auto& entry) { entry.on_failure({errc::overloaded, ""}, epoch); });
  EXPECT_EQ(table.erase(0), 0);
  EXPECT_EQ(start_until(999ms), 0);
  const auto early = start_until(1500ms);
  EXPECT_NEAR(early, 50, 30);
  EXPECT_EQ(start_until(2s), 99 - early);
  EXPECT_NE(table.erase(1), 0);
  EXPECT_EQ(table.next_deadline(), follower<>::time_point::max());
}

}  // namespace
}  // namespace troupe::actors::follower_cases
