#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "pool_world.hpp"

namespace troupe::tests::leave_cases {
namespace {

using gossip::serf::member_event_kind;
using gossip::serf::member_status;

// Three members that stay, and `member`, which is named "d".
struct four_members {
  explicit four_members(std::uint64_t seed) : world(seed) {
    for (auto* each : {&world.start("b"), &world.start("c"), member})
      EXPECT_TRUE(world.join(*each, first));
    world.run_for(70s);
  }

  void begin_leave(pool_world::node& leaver) {
    EXPECT_TRUE(leaver.pool->serf().leave(world.now()));
    world.carry_out(leaver);
  }

  void finish_leave() {
    EXPECT_TRUE(world.run_until([&] { return member->has_left; }, 30s));
    world.kill(*member);
  }

  void restart() {
    const auto where = member->where;
    member = &world.start("d", {}, [&](gossip::pool_settings& of) { of.advertise = where; });
    member->where = where;
    EXPECT_TRUE(world.join(*member, first));
  }

  bool saw_failure() const {
    return std::ranges::any_of(world.nodes(), [](const auto& node) {
      return std::ranges::any_of(node->member_events, [](const auto& event) {
        return event.kind == member_event_kind::failed;
      });
    });
  }

  pool_world world;
  pool_world::node& first = world.start("a");
  pool_world::node* member = &world.start("d");
};

TEST(graceful_leave, survives_a_join_that_completes_meanwhile) {
  for (auto delay = 0ms; delay < 1s; delay += 50ms) {
    four_members pool(1);
    pool.begin_leave(*pool.member);
    pool.world.run_for(delay);
    ASSERT_TRUE(pool.world.join(*pool.member, pool.first));
    pool.finish_leave();
    EXPECT_FALSE(pool.saw_failure()) << delay.count();
    EXPECT_TRUE(pool.world.all_see("d", member_status::left)) << delay.count();
  }
}

TEST(graceful_leave, is_no_failure_after_a_rejoin) {
  // With these seeds, a single leave intent is not enough.
  for (const int seed : {135, 318, 466, 516, 954, 1193}) {
    four_members pool(seed);
    pool.begin_leave(*pool.member);
    pool.finish_leave();
    pool.world.run_for(seed % 7 * 20s);
    pool.restart();
    pool.world.run_for(seed % 5 * 1s);
    pool.begin_leave(*pool.member);
    pool.finish_leave();
    EXPECT_FALSE(pool.saw_failure()) << "seed " << seed;
    EXPECT_TRUE(pool.world.all_see("d", member_status::left)) << "seed " << seed;
  }
}

TEST(graceful_leave, reaches_the_servers_when_most_members_have_just_failed) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    pool_world world(seed);
    auto& server = world.start("server", {}, [](gossip::pool_settings& of) {
      of.serf.tags = {{"role", "consul"}};
    });
    auto& leaver = world.start("leaver");
    std::vector<pool_world::node*> others;
    while (others.size() < 6)
      others.push_back(&world.start(std::to_string(others.size())));
    for (auto* each : others)
      ASSERT_TRUE(world.join(*each, server));
    ASSERT_TRUE(world.join(leaver, server));
    world.run_for(10s);
    for (auto* each : others)
      world.kill(*each);
    ASSERT_TRUE(leaver.pool->serf().leave(world.now()));
    world.carry_out(leaver);
    ASSERT_TRUE(world.run_until([&] { return leaver.has_left; }, 30s));
    EXPECT_EQ(server.pool->serf().find("leaver")->status, member_status::left) << "seed " << seed;
  }
}

TEST(graceful_leave, is_withheld_by_a_duplicate_of_a_suspected_member) {
  four_members pool(1);
  pool.world.kill(*pool.member);  // or it would refute at once
  std::string datagram;
  gossip::wire::encode(gossip::wire::suspect{1, "d", "b"}, datagram);
  pool.first.pool->on_datagram(datagram, pool.first.where, pool.world.now());
  pool.world.carry_out(pool.first);
  auto& duplicate = pool.world.start("d");
  ASSERT_TRUE(pool.world.join(duplicate, pool.first));
  EXPECT_TRUE(duplicate.pool->is_name_taken());
}

TEST(graceful_leave, is_withheld_by_a_duplicate_that_the_pool_joined) {
  four_members pool(1);
  auto& duplicate = pool.world.start("d");
  ASSERT_TRUE(pool.world.join(pool.first, duplicate));
  EXPECT_TRUE(duplicate.pool->is_name_taken());
  ASSERT_TRUE(pool.world.join(duplicate, *pool.member));
  EXPECT_FALSE(pool.member->pool->is_name_taken());
}

}  // namespace
}  // namespace troupe::tests::leave_cases
