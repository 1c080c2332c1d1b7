// Answering pings, and pinging for others.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/gossip_member/swim/encoded_size.hpp"
#include "messages/limits/gossip.hpp"
#include "tests/actors/gossip_member/swim/one_core.hpp"
#include "tests/support/counted_limits.hpp"

namespace troupe::actors::gossip::swim::ping_cases {
namespace {

TEST(ping, is_answered_to_the_asker_if_it_is_for_this_member_or_for_anyone) {
  one_core pool;
  pool.meet({"b"});
  const address asker{pool.number("b"), {ip_address::from_bytes("\x7f\x01\x01\x01"), 99}};
  pool.core.on_ping({{5}, pool.number("self"), asker});
  pool.core.on_ping({{6}, no_member, asker});
  pool.core.on_ping({{7}, pool.number("b"), asker});
  pool.take_output();
  const auto acks = pool.sent<ack>();
  ASSERT_EQ(acks.size(), 2U);
  EXPECT_EQ(acks[0].second.sequence, sequence_number{5});
  EXPECT_TRUE(acks[0].second.with_payload);
  EXPECT_EQ(acks[0].first->to.where.port, 99);
  EXPECT_EQ(acks[1].second.sequence, sequence_number{6});
  EXPECT_EQ(pool.core.counters().unknown, 1U);
}

TEST(indirect_ping, pings_for_the_asker_and_passes_the_ack_on) {
  one_core pool;
  pool.meet({"b"});
  pool.core.on_indirect_ping(request_by(pool, 77), pool.now);
  pool.take_output();
  ASSERT_EQ(pool.sent<ping>().size(), 1U);
  const auto [carrier, made] = pool.sent<ping>().front();
  EXPECT_EQ(made.target, pool.number("target"));
  EXPECT_EQ(carrier->to.where.port, 7946) << "port 0 means one's own";
  pool.core.on_ack(made.sequence, pool.now + 100ms);
  pool.core.on_ack(made.sequence, pool.now + 101ms);
  pool.take_output();
  const auto acks = pool.sent<ack>();
  ASSERT_EQ(acks.size(), 1U);
  EXPECT_EQ(acks[0].second.sequence, sequence_number{77});
  EXPECT_FALSE(acks[0].second.with_payload);
  EXPECT_EQ(acks[0].first->to.member, pool.number("b"));
  pool.pass(1s);
  EXPECT_TRUE(pool.sent<nack>().empty());
}

TEST(indirect_ping, is_nacked_at_the_timeout_if_that_was_asked_for) {
  one_core pool;
  pool.core.on_indirect_ping(request_by(pool, 1), pool.now);
  pool.core.on_indirect_ping(request_by(pool, 2, false), pool.now);
  pool.pass(499ms);
  EXPECT_TRUE(pool.sent<nack>().empty());
  pool.pass(1ms);
  ASSERT_EQ(pool.sent<nack>().size(), 1U);
  EXPECT_EQ(pool.sent<nack>()[0].second.sequence, sequence_number{1});
}

TEST(indirect_ping, passes_no_ack_on_that_came_after_its_timeout) {
  one_core pool;
  pool.core.on_indirect_ping(request_by(pool, 1), pool.now);
  pool.take_output();
  pool.core.on_ack(pool.sent<ping>().front().second.sequence, pool.now + 500ms);
  pool.take_output();
  EXPECT_TRUE(pool.sent<ack>().empty());
}

TEST(indirect_ping, is_nacked_early_in_the_paper_and_an_ack_may_still_follow) {
  one_core pool{swim_settings::paper()};
  pool.core.on_indirect_ping(request_by(pool, 1), pool.now);
  pool.take_output();
  const auto made = pool.sent<ping>().front().second;
  pool.pass(400ms);
  EXPECT_EQ(pool.sent<nack>().size(), 1U);
  pool.core.on_ack(made.sequence, pool.now + 50ms);
  pool.take_output();
  EXPECT_EQ(pool.sent<ack>().size(), 1U);
}

TEST(indirect_ping, is_shed_beyond_a_bound_that_frees_itself) {
  tests::counted_limits reached;
  one_core pool;
  constexpr auto most = messages::limits::gossip_forwards_max;
  for (std::size_t i = 0; i < most + 10; ++i)
    pool.core.on_indirect_ping(request_by(pool, static_cast<std::uint32_t>(i)), pool.now);
  pool.take_output();
  EXPECT_EQ(pool.sent<ping>().size(), most);
  EXPECT_EQ(pool.core.counters().forwards_shed, 10U);
  pool.pass(1s);
  pool.core.on_indirect_ping(request_by(pool, 1), pool.now);
  pool.take_output();
  EXPECT_EQ(pool.sent<ping>().size(), 1U);
  EXPECT_TRUE(reached.has_only("gossip_forwards_max", 10));
}

}  // namespace
}  // namespace troupe::actors::gossip::swim::ping_cases
