// Probes and what they lead to.
#include <map>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/gossip_member/swim/encoded_size.hpp"
#include "tests/actors/gossip_member/swim/one_core.hpp"

namespace troupe::actors::gossip::swim::probe_cases {
namespace {

using strings = std::vector<std::string>;

swim_settings without_stream_pings() {
  auto settings = swim_settings::lan();
  settings.stream_pings = false;
  return settings;
}

TEST(probe, goes_to_every_live_member_once_a_round_and_to_no_other) {
  one_core pool;
  pool.meet({"b", "c", "d", "e", "f"});
  pool.hear_dead("e", 1, "b");
  pool.hear_dead("f", 1, "f");
  for (int round = 0; round < 3; ++round) {
    std::set<std::string> targets;
    for (int i = 0; i < 3; ++i) {
      const auto message = next_ping(pool);
      targets.insert(pool.name(message.target));
      pool.core.on_ack(message.sequence, pool.now + 1ms);
    }
    EXPECT_EQ(targets, (std::set<std::string>{"b", "c", "d"}));
  }
}

TEST(probe, keeps_its_interval) {
  one_core pool;
  pool.meet({"b"});
  auto message = next_ping(pool);
  const auto first = pool.now;
  for (int i = 1; i < 10; ++i) {
    pool.core.on_ack(message.sequence, pool.now + 2ms);
    message = next_ping(pool);
    EXPECT_EQ(pool.now, first + i * 1s);
  }
}

TEST(probe, measures_the_round_trip_of_a_direct_ack_only) {
  one_core pool;
  pool.meet({"b", "c", "d"});
  auto message = next_ping(pool);
  const auto timely = pool.core.on_ack(message.sequence, pool.now + 7ms);
  ASSERT_TRUE(timely);
  EXPECT_EQ(timely->from, message.target);
  EXPECT_EQ(timely->round_trip, 7ms);
  EXPECT_FALSE(pool.core.on_ack(message.sequence, pool.now + 8ms)) << "the round is over";
  message = next_ping(pool);
  pool.pass(600ms);
  EXPECT_FALSE(pool.core.on_ack(message.sequence, pool.now));
}

TEST(probe, that_is_not_acked_asks_others_and_a_stream_at_its_timeout) {
  one_core pool;
  pool.meet({"b", "c", "d", "e", "f", "g"});
  const auto message = next_ping(pool);
  const auto sent = pool.now;
  pool.pass(499ms);
  EXPECT_TRUE(pool.sent<indirect_ping>().empty());
  pool.pass(1ms);
  const auto asked = pool.sent<indirect_ping>();
  ASSERT_EQ(asked.size(), 3U);
  std::set<member_number> helpers;
  for (const auto& [where, request] : asked) {
    helpers.insert(where->to.member);
    EXPECT_EQ(request.sequence, message.sequence);
    EXPECT_EQ(request.target.member, message.target);
    EXPECT_TRUE(request.nack_wanted);
    EXPECT_FALSE(where->by_record);
  }
  EXPECT_EQ(helpers.size(), 3U);
  EXPECT_FALSE(helpers.contains(message.target));
  EXPECT_FALSE(helpers.contains(pool.number("self")));
  ASSERT_EQ(pool.out.stream_pings.size(), 1U);
  EXPECT_EQ(pool.out.stream_pings[0].target.member, message.target);
  EXPECT_EQ(pool.out.stream_pings[0].deadline, sent + 1s);
}

TEST(probe, that_is_not_acked_is_sent_once_more_beside_the_helpers) {
  one_core pool;
  pool.meet({"b", "c", "d"});
  const auto message = next_ping(pool);
  pool.pass(500ms);
  const auto again = pool.sent<ping>();
  ASSERT_EQ(again.size(), 1U);
  EXPECT_EQ(again[0].second.sequence, message.sequence);
  EXPECT_EQ(again[0].second.target, message.target);
  one_core papers{swim_settings::paper()};
  papers.meet({"b", "c", "d"});
  next_ping(papers);
  papers.pass(500ms);
  EXPECT_TRUE(papers.sent<ping>().empty());
}

TEST(probe, asks_old_members_for_no_nack_and_no_stream_ping) {
  one_core pool;
  pool.hear_alive("b", 1, pool.identity("b", 0, "", {1, 2, 2}));
  pool.hear_alive("c", 1, pool.identity("c", 0, "", {1, 2, 2}));
  next_ping(pool);
  pool.pass(500ms);
  ASSERT_EQ(pool.sent<indirect_ping>().size(), 1U);
  EXPECT_FALSE(pool.sent<indirect_ping>()[0].second.nack_wanted);
  EXPECT_TRUE(pool.out.stream_pings.empty());
}

TEST(probe, that_fails_suspects_the_target_when_the_round_ends) {
  one_core pool{without_stream_pings()};
  pool.meet({"b", "c", "d", "e"});
  const auto target = pool.name(next_ping(pool).target);
  pool.pass(999ms);
  EXPECT_EQ(pool.state(target), member_state::alive);
  pool.pass(1ms);
  EXPECT_EQ(pool.state(target), member_state::suspect);
  EXPECT_EQ(pool.news().front().from, pool.number("self"));
}

TEST(probe, that_fails_tells_the_accused_at_once) {
  for (const bool directly : {true, false}) {
    auto settings = without_stream_pings();
    settings.lifeguard.settles_directly = directly;
    one_core pool{settings};
    pool.meet({"b", "c", "d", "e"});
    pool.core.hold_gossip(true);
    const auto target = next_ping(pool).target;
    pool.pass(1s);
    const auto direct = pool.sent<std::monostate>();
    ASSERT_EQ(direct.size(), directly ? 1U : 0U);
    if (!directly)
      continue;
    EXPECT_EQ(direct[0].first->to.member, target);
    EXPECT_EQ(pool.updates_of(*direct[0].first),
              (std::vector<update>{
                  {update_kind::suspect, target, {1}, pool.number("self"), no_identity}}));
  }
}

TEST(probe, turns_call_the_dead_who_may_have_come_back) {
  for (const bool calls : {true, false}) {
    auto settings = without_stream_pings();
    settings.lifeguard.calls_the_dead = calls;
    settings.lifeguard.verifies_deaths = false;
    one_core pool{settings};
    pool.meet({"b", "c", "d", "e"});
    pool.hear_dead("c", 1, "b");
    pool.core.hold_gossip(true);
    int called = 0;
    for (int i = 0; i < 20; ++i) {
      pool.pass(1s);
      for (const auto& [sent, nothing] : pool.sent<std::monostate>()) {
        const auto news = pool.updates_of(*sent);
        if (news.size() == 1 && news[0].kind == update_kind::dead &&
            sent->to.member == pool.number("c"))
          ++called;
      }
    }
    EXPECT_EQ(called > 3, calls) << called;
  }
}

TEST(probe, is_saved_by_an_ack_that_others_passed_on_or_by_the_stream) {
  one_core pool;
  pool.meet({"b", "c", "d", "e"});
  auto message = next_ping(pool);
  pool.pass(700ms);
  pool.core.on_ack(message.sequence, pool.now);
  pool.pass(299ms);
  EXPECT_EQ(pool.core.running_suspicions(), 0U);

  message = next_ping(pool);
  pool.pass(700ms);
  pool.core.on_stream_ping_answered(message.sequence);
  pool.pass(299ms);
  EXPECT_EQ(pool.core.running_suspicions(), 0U);
  EXPECT_EQ(pool.core.counters().stream_rescues, 0U)
      << "the round waits for a packet until its end";
  pool.pass(1ms);
  EXPECT_EQ(pool.core.running_suspicions(), 0U);
  EXPECT_EQ(pool.core.counters().stream_rescues, 1U);
}

TEST(probe, accuses_the_incarnation_it_began_with) {
  one_core pool{without_stream_pings()};
  pool.meet({"b", "c"});
  const auto target = pool.name(next_ping(pool).target);
  pool.hear_alive(target, 2);
  pool.pass(1s);
  EXPECT_EQ(pool.state(target), member_state::alive) << "it spoke since";
}

TEST(probe, that_cannot_be_sent_goes_on_or_ends_by_whose_fault_it_is) {
  one_core pool;
  pool.meet({"b", "c", "d", "e"});
  auto message = next_ping(pool);
  pool.core.on_ping_not_sent(message.sequence, true, pool.now);
  pool.core.tick(pool.now);
  pool.take_output();
  EXPECT_EQ(pool.sent<indirect_ping>().size(), 3U);
  pool.core.on_ack(message.sequence, pool.now);
  message = next_ping(pool);
  pool.core.on_ping_not_sent(message.sequence, false, pool.now);
  pool.pass(999ms);
  EXPECT_TRUE(pool.sent<indirect_ping>().empty());
  EXPECT_EQ(pool.core.running_suspicions(), 0U);
}

// -- local health -----------------------------------------------------------------------

void fail_a_probe(one_core& pool, int nacks) {
  const auto message = next_ping(pool);
  for (int i = 0; i < nacks; ++i)
    pool.core.on_nack(message.sequence);
  while (pool.core.counters().failed_probes == 0)
    pool.pass(100ms);
}

TEST(local_health, falls_by_the_nacks_that_did_not_come) {
  for (const int nacks : {0, 1, 2, 3}) {
    one_core pool{without_stream_pings()};
    pool.meet({"b", "c", "d", "e", "f"});
    fail_a_probe(pool, nacks);
    EXPECT_EQ(pool.core.health_score(), 3 - nacks);
  }
}

TEST(local_health, falls_by_one_where_nobody_could_nack) {
  one_core pool{without_stream_pings()};
  pool.meet({"b"});
  fail_a_probe(pool, 0);
  EXPECT_EQ(pool.core.health_score(), 1);
}

TEST(local_health, counts_a_failed_probe_itself_in_the_paper) {
  auto settings = swim_settings::paper();
  settings.stream_pings = false;
  one_core pool{settings};
  pool.meet({"b", "c", "d", "e", "f"});
  fail_a_probe(pool, 2);
  EXPECT_EQ(pool.core.health_score(), 2);
}

TEST(local_health, stretches_the_round_but_not_memberlists_wait_for_the_ack) {
  for (const bool as_in_the_paper : {false, true}) {
    auto settings = without_stream_pings();
    settings.lifeguard.stretches_probe_timeout = as_in_the_paper;
    one_core pool{settings};
    pool.meet({"b", "c", "d", "e", "f"});
    for (int i = 0; i < 3; ++i)
      pool.hear_suspect("self", pool.incarnation("self"), "b");
    ASSERT_EQ(pool.core.health_score(), 3);
    next_ping(pool);
    const auto sent = pool.now;
    while (pool.sent<indirect_ping>().empty())
      pool.pass(10ms);
    EXPECT_EQ(pool.now - sent, as_in_the_paper ? 2000ms : 500ms);
    while (pool.core.running_suspicions() == 0)
      pool.pass(10ms);
    EXPECT_EQ(pool.now - sent, 4s);
  }
}

TEST(local_health, recovers_by_good_probes_and_skips_missed_turns) {
  one_core pool{without_stream_pings()};
  pool.meet({"b", "c", "d"});
  pool.hear_suspect("self", 1, "b");
  pool.hear_suspect("self", 2, "b");
  ASSERT_EQ(pool.core.health_score(), 2);
  auto message = next_ping(pool);
  const auto first = pool.now;
  pool.pass(2500ms);
  pool.core.on_ack(message.sequence, pool.now);
  EXPECT_EQ(pool.core.health_score(), 1);
  message = next_ping(pool);
  EXPECT_EQ(pool.now - first, 2500ms) << "one missed turn starts at once";
  pool.core.on_ack(message.sequence, pool.now);
  next_ping(pool);
  EXPECT_EQ(pool.now - first, 3s) << "then the beat is kept";
}

TEST(local_health, switched_off_asks_for_no_nacks_and_stays_well) {
  auto settings = swim_settings::paper_swim();
  settings.stream_pings = false;
  one_core pool{settings};
  pool.meet({"b", "c", "d", "e"});
  next_ping(pool);
  pool.pass(500ms);
  ASSERT_FALSE(pool.sent<indirect_ping>().empty());
  EXPECT_FALSE(pool.sent<indirect_ping>()[0].second.nack_wanted);
  pool.pass(500ms);
  EXPECT_EQ(pool.core.health_score(), 0);
}

// -- buddy system --------------------------------------------------------------------------

TEST(buddy_system, tells_a_suspected_member_in_the_ping_itself) {
  for (const bool is_on : {true, false}) {
    auto settings = without_stream_pings();
    settings.lifeguard.buddy_system = is_on;
    one_core pool{settings};
    pool.meet({"b"});
    pool.hear_suspect("b", 1, "x");
    const auto message = next_ping(pool);
    ASSERT_EQ(pool.name(message.target), "b");
    const auto* carrier = pool.sent<ping>().front().first;
    const update own_suspicion{
        update_kind::suspect, pool.number("b"), {1}, pool.number("self"), no_identity};
    const auto riding = pool.updates_of(*carrier);
    EXPECT_EQ(carrier->by_record, is_on);
    EXPECT_EQ(riding == std::vector{own_suspicion}, is_on);
    if (is_on) {
      EXPECT_EQ(carrier->user_messages_max, 0U);
    }
  }
}

}  // namespace
}  // namespace troupe::actors::gossip::swim::probe_cases
