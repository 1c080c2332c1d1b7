// What rides along, the exchange of whole states, and any order of any messages.
#include <map>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/gossip_member/swim/encoded_size.hpp"
#include "tests/actors/gossip_member/swim/one_core.hpp"

namespace troupe::actors::gossip::swim::dissemination_cases {
namespace {

TEST(gossip, sends_news_to_its_number_of_members_each_interval) {
  one_core pool;
  pool.meet({"b", "c", "d", "e", "f", "g", "h", "i", "j", "k"});
  pool.take_output();
  pool.pass(200ms);
  std::set<member_number> reached;
  for (const auto& each : pool.out.packets)
    if (each.is_gossip()) {
      reached.insert(each.to.member);
      EXPECT_TRUE(each.by_record);
      EXPECT_GT(each.update_count, 0U);
    }
  EXPECT_EQ(reached.size(), 3U);
}

TEST(gossip, falls_silent_when_all_is_told_and_the_core_does_not_wake_for_it) {
  one_core pool;
  pool.meet({"b"});
  for (int i = 0; i < 10; ++i)
    pool.core.on_ack(next_ping(pool).sequence, pool.now);
  EXPECT_EQ(pool.core.queued_broadcasts(), 0U);
  EXPECT_GT(pool.core.next_deadline() - pool.now, 900ms);
  pool.core.set_user_messages_waiting(true, pool.now);
  EXPECT_LE(pool.core.next_deadline() - pool.now, 200ms);
  pool.pass(200ms);
  ASSERT_EQ(std::ranges::count_if(pool.out.packets, &packet::is_gossip), 1);
  EXPECT_EQ(pool.out.packets[0].room, 1400U - compound_header_bytes);
}

TEST(gossip, goes_to_the_newly_dead_but_neither_to_the_left_nor_to_the_long_dead) {
  auto settings = trusting_death_reports();
  settings.probe_interval = 1h;
  one_core pool{settings};
  pool.meet({"dead", "left"});
  pool.hear_dead("dead", 1, "x");
  pool.hear_dead("left", 1, "left");
  pool.core.set_user_messages_waiting(true, pool.now);
  std::map<std::string, int> reached;
  const auto count = [&] {
    reached.clear();
    for (const auto& each : pool.out.packets)
      ++reached[pool.name(each.to.member)];
  };
  pool.pass(29s);
  count();
  EXPECT_GT(reached["dead"], 100);
  EXPECT_EQ(reached["left"], 0);
  pool.pass(2s);
  pool.pass(10s);
  count();
  EXPECT_TRUE(reached.empty());
}

TEST(packet, carries_as_much_news_as_its_budget_allows_and_says_what_is_left) {
  one_core pool;
  pool.core.set_packet_overhead(29);
  for (int i = 0; i < 200; ++i)
    pool.hear_alive("member-with-some-name-" + std::to_string(i));
  pool.core.set_ack_payload_bytes(130);
  pool.core.on_ping({{300}, no_member, {no_member, {}}});
  pool.take_output();
  const auto& carrier = *pool.sent<ack>().front().first;
  std::size_t used = ack_bytes(300, 130) + compound_header_bytes + 29;
  for (const auto& each : pool.updates_of(carrier))
    used += pool.directory.alive_bytes(each.identity) + uint_bytes(each.incarnation.value) +
            compound_part_bytes;
  EXPECT_EQ(used + carrier.room, 1400U);
  EXPECT_LT(carrier.room, 80U);
  EXPECT_EQ(carrier.user_messages_max, 254 - carrier.update_count);
}

TEST(push_pull, asks_one_live_member_each_interval_and_rarer_in_large_pools) {
  const auto asked_within = [](int members, nanoseconds time) {
    one_core pool;
    for (int i = 1; i < members; ++i)
      pool.hear_alive("m" + std::to_string(i));
    std::size_t asked = 0;
    const auto end = pool.now + time;
    while (pool.now < end) {
      // All acknowledge, so that nobody is suspected.
      pool.pass(10ms);
      for (const auto& [carrier, message] : pool.sent<ping>())
        pool.core.on_ack(message.sequence, pool.now);
      asked += pool.out.push_pulls.size();
    }
    return asked;
  };
  EXPECT_NEAR(static_cast<double>(asked_within(5, 600s)), 20, 1.5);
  EXPECT_NEAR(static_cast<double>(asked_within(33, 600s)), 10, 1.5);
  EXPECT_NEAR(static_cast<double>(asked_within(128, 900s)), 10, 1.5);
}

TEST(push_pull, asks_nobody_who_is_not_alive) {
  one_core pool;
  pool.meet({"suspect", "left"});
  pool.hear_suspect("suspect", 1, "left");
  pool.hear_dead("left", 1, "left");
  auto asked = pool.out.push_pulls.size();
  for (int i = 0; i < 600; ++i) {
    pool.pass(100ms);
    asked += pool.out.push_pulls.size();
    pool.hear_alive("suspect", pool.incarnation("suspect") + 1);
    pool.hear_suspect("suspect", pool.incarnation("suspect"), "left");
  }
  EXPECT_EQ(asked, 0U);
}

TEST(core, stands_any_order_of_any_messages) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    auto settings = seed % 2 == 0 ? swim_settings::lan() : swim_settings::paper();
    settings.frees_names_of_the_dead = true;
    one_core pool{settings};
    prng random{seed};
    const auto some_name = [&] {
      return random() % 12 == 0 ? "self" : "m" + std::to_string(random() % 20);
    };
    for (int step = 0; step < 5000; ++step) {
      const auto incarnation =
          static_cast<std::uint32_t>(random() % 50 == 0 ? random() : random() % 9);
      switch (random() % 10) {
        case 0:
        case 1:
          pool.core.on_update({update_kind::suspect,
                               pool.number(some_name()),
                               {incarnation},
                               pool.number(some_name()),
                               no_identity},
                              pool.now);
          break;
        case 2:
          pool.core.on_update({update_kind::dead,
                               pool.number(some_name()),
                               {incarnation},
                               pool.number(some_name()),
                               no_identity},
                              pool.now);
          break;
        case 3:
        case 4: {
          const auto name = some_name();
          pool.core.on_update({update_kind::alive,
                               pool.number(name),
                               {incarnation},
                               no_member,
                               pool.identity(name, static_cast<std::uint8_t>(random() % 5 == 0),
                                             std::to_string(random() % 3))},
                              pool.now);
          break;
        }
        case 5:
          pool.core.on_ack({static_cast<std::uint32_t>(random() % 200)}, pool.now);
          pool.core.on_nack({static_cast<std::uint32_t>(random() % 200)});
          break;
        case 6:
          pool.core.on_indirect_ping(request_by(pool, incarnation), pool.now);
          break;
        case 7:
          pool.core.on_ping({{incarnation}, pool.number(some_name()), {}});
          break;
        default:
          pool.pass(std::chrono::milliseconds{random() % 700});
      }
      pool.take_output();
      pool.directory.drop_unused();
      ASSERT_EQ(pool.state("self"), member_state::alive);
      const auto& n = pool.core.counts();
      ASSERT_EQ(n.of(member_state::suspect), pool.core.running_suspicions());
      ASSERT_LE(n.known(), 21U);
      ASSERT_LE(pool.core.queued_broadcasts(), n.known());
    }
  }
}

TEST(gossip, waits_while_nothing_can_be_sent) {
  one_core pool;
  pool.meet({"a", "b", "c"});
  pool.core.hold_gossip(true);
  pool.pass(900ms);
  for (const auto& each : pool.out.packets)
    EXPECT_FALSE(each.is_gossip());
  pool.core.hold_gossip(false);
  pool.pass(1s);
  EXPECT_TRUE(std::any_of(pool.out.packets.begin(), pool.out.packets.end(),
                          [](const packet& each) { return each.is_gossip(); }));
}

}  // namespace
}  // namespace troupe::actors::gossip::swim::dissemination_cases
