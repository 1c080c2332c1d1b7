#include "actors/blocking_query/read_gate.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::reads::read_gate_cases {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

messages::ReadOptions options_of(messages::Consistency consistency, std::int64_t max_stale_ms = 0) {
  messages::ReadOptions options;
  options.set_consistency(consistency);
  options.set_max_stale_ms(max_stale_ms);
  return options;
}

TEST(decide, serves_a_default_read_under_a_lease_and_confirms_without) {
  const auto leader = options_of(messages::LEADER);
  EXPECT_EQ(decide(leader, {.lease_valid = true}).route, read_route::serve);
  EXPECT_EQ(decide(leader, {.lease_valid = false}).route, read_route::confirm);
}

TEST(decide, confirms_a_consistent_read_even_under_a_lease) {
  EXPECT_EQ(decide(options_of(messages::CONSISTENT), {.lease_valid = true}).route,
            read_route::always_confirm);
}

TEST(decide, serves_a_stale_read_without_a_leader_if_there_is_a_state) {
  const auto decision = decide(options_of(messages::STALE), {.applied_index = 3});
  EXPECT_EQ(decision.route, read_route::serve);
  EXPECT_EQ(decision.consistency, messages::STALE);
}

TEST(decide, lets_a_stale_read_wait_for_the_first_leader) {
  EXPECT_EQ(decide(options_of(messages::STALE), {}).route, read_route::confirm);
}

TEST(decide, asks_the_leader_if_the_state_is_older_than_allowed) {
  const auto bounded = options_of(messages::STALE, 1000);
  read_facts facts{.applied_index = 3};
  facts.last_contact = milliseconds(1000);
  EXPECT_EQ(decide(bounded, facts).consistency, messages::STALE);
  facts.last_contact = milliseconds(1001);
  EXPECT_EQ(decide(bounded, facts).consistency, messages::LEADER);
  EXPECT_EQ(decide(bounded, facts).route, read_route::confirm);
}

TEST(read_gate, gathers_reads_behind_the_round_under_way_into_the_next) {
  read_gate gate(10);
  ASSERT_TRUE(gate.wait({1}, false));
  ASSERT_TRUE(gate.start_round());
  ASSERT_TRUE(gate.wait({2}, false));
  ASSERT_TRUE(gate.wait({3}, true));
  EXPECT_FALSE(gate.start_round());
  EXPECT_EQ(gate.end_round(), std::vector{read_id{1}});
  const auto second = gate.start_round();
  ASSERT_TRUE(second);
  EXPECT_TRUE(second->always_confirm);
  EXPECT_EQ(gate.end_round(), (std::vector{read_id{2}, read_id{3}}));
  EXPECT_EQ(gate.size(), 0u);
  ASSERT_TRUE(gate.wait({4}, false));
  EXPECT_FALSE(gate.start_round()->always_confirm);
}

TEST(read_gate, refuses_more_than_it_may_hold) {
  read_gate gate(1);
  ASSERT_TRUE(gate.wait({1}, false));
  EXPECT_EQ(gate.wait({2}, false).error().code, messages::errc::unavailable);
}

}  // namespace
}  // namespace troupe::actors::reads::read_gate_cases
