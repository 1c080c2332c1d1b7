// What a member checks with the member concerned, instead of trusting a third one.
#include <vector>

#include <gtest/gtest.h>

#include "tests/actors/gossip_member/swim/one_core.hpp"

namespace troupe::actors::gossip::swim::verification_cases {
namespace {

using updates = std::vector<update>;

// Gossip is held, so every update in a packet without a ping was sent directly.
class quiet_pool : public one_core {
 public:
  quiet_pool() : one_core(swim_settings::lan()) {
    meet({"b", "c", "d", "e"});
    core.hold_gossip(true);
    core.hold_probe(true);
  }

  updates sent_to(std::string_view name) {
    updates all;
    for (const auto& [each, nothing] : sent<std::monostate>())
      if (each->to.member == number(name))
        all.push_back(updates_of(*each).at(0));
    return all;
  }
  update own_suspicion(std::string_view about, std::uint32_t accused = 1) {
    return {update_kind::suspect, number(about), {accused}, core.self(), no_identity};
  }
};

TEST(death_report, of_an_unsuspected_member_takes_effect_after_one_interval) {
  quiet_pool pool;
  pool.hear_dead("b", 1, "c");
  EXPECT_EQ(pool.sent_to("b"), updates{pool.own_suspicion("b")});
  pool.pass(999ms);
  pool.hear_dead("b", 1, "c");
  pool.hear_suspect("b", 1, "d");
  EXPECT_EQ(pool.state("b"), member_state::suspect);
  pool.pass(1ms);
  EXPECT_EQ(pool.state("b"), member_state::dead) << "a copy or a confirmation must not postpone it";
}

TEST(death_report, is_not_relayed_and_can_be_refuted) {
  quiet_pool pool;
  pool.hear_dead("b", 1, "c");
  for (const auto& each : pool.news())
    EXPECT_NE(each.kind, update_kind::dead);
  pool.hear_alive("b", 2);
  pool.pass(1min);
  EXPECT_EQ(pool.core.counters().deaths, 0U);
}

TEST(death_report, is_trusted_after_half_of_the_shortest_suspicion) {
  quiet_pool pool;
  pool.hear_suspect("b", 1, "c");
  pool.hear_suspect("d", 1, "c");
  pool.pass(1999ms);
  pool.hear_dead("b", 1, "c");
  EXPECT_EQ(pool.state("b"), member_state::suspect);
  pool.pass(1ms);
  pool.hear_dead("d", 1, "c");
  EXPECT_EQ(pool.state("d"), member_state::dead);
}

TEST(death_report, is_not_supported_by_the_suspicion_of_an_older_incarnation) {
  quiet_pool pool;
  pool.hear_suspect("b", 1, "c");
  pool.pass(3s);
  pool.hear_dead("b", 2, "c");
  EXPECT_EQ(pool.sent_to("b"), updates{pool.own_suspicion("b", 2)});
  pool.hear_alive("b", 2);
  pool.pass(1s);
  EXPECT_EQ(pool.state("b"), member_state::dead);
  EXPECT_EQ(pool.incarnation("b"), 2U);
}

TEST(death_report, by_the_member_itself_is_an_immediate_leave) {
  quiet_pool pool;
  pool.hear_dead("b", 1, "b");
  EXPECT_EQ(pool.state("b"), member_state::left);
}

TEST(accusation, is_repeated_with_each_probe_until_it_is_refuted) {
  quiet_pool pool;
  pool.core.hold_probe(false);
  const auto target = pool.name(next_ping(pool).target);
  const auto next = next_ping(pool);  // with the indirect pings
  ASSERT_EQ(pool.name(next.target), target);
  const auto complete_probe = [&] {
    pool.core.on_ack(next_ping(pool).sequence, pool.now);
    pool.take_output();
  };
  for (int probe = 0; probe < 3; ++probe) {
    complete_probe();
    EXPECT_EQ(pool.sent_to(target), updates{pool.own_suspicion(target)});
  }
  pool.hear_alive(target, 2);
  complete_probe();
  EXPECT_EQ(pool.sent_to(target), updates{});
}

TEST(accusation, that_was_refuted_before_gets_the_refutation_again) {
  quiet_pool pool;
  pool.hear_suspect("self", 1, "b");
  pool.hear_suspect("self", 1, "c");
  const update refutation{
      update_kind::alive, pool.core.self(), {2}, no_member, pool.identity("self")};
  EXPECT_EQ(pool.sent_to("c"), updates{refutation});
  EXPECT_EQ(pool.core.counters().refutations, 1U);
}

TEST(merged_record, that_differs_only_in_metadata_is_checked_with_its_member) {
  quiet_pool pool;
  const update held{update_kind::alive, pool.number("b"), {1}, no_member, pool.identity("b")};
  const remote_record records[] = {
      {pool.number("b"), member_state::alive, {1}, pool.identity("b", 0, "new ID")},
      {pool.number("c"), member_state::alive, {1}, pool.identity("c")},
      {pool.number("d"), member_state::alive, {2}, pool.identity("d", 0, "new ID")},
      {pool.number("e"), member_state::alive, {1}, pool.identity("e", 1)}};
  ASSERT_TRUE(pool.core.merge(records, pool.now));
  pool.take_output();
  EXPECT_EQ(pool.sent_to("b"), updates{held});
  EXPECT_EQ(pool.out.packets.size(), 1U);
}

}  // namespace
}  // namespace troupe::actors::gossip::swim::verification_cases
