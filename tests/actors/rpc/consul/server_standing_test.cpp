#include "actors/rpc/consul/server_standing.hpp"

#include <chrono>
#include <random>

#include <gtest/gtest.h>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/consul/exchange.hpp"

namespace troupe::actors::consul {

namespace {

using namespace std::chrono_literals;

// An agent that probes a troupe cluster and a Consul server once a second.
struct mixed_pool {
  seen_state seen;
  server_standing consul;
  seen_state::clock::time_point now = seen_state::clock::now();
  int consul_term = 2;
  int consul_index = 500;

  mixed_pool() { seen.reset("dc1", nullptr); }

  // Whether requests go to Consul afterwards.
  bool run(int seconds, bool troupe_runs, bool consul_runs) {
    m::ServerState troupe;
    troupe.set_cluster_id(7);
    troupe.set_claim(1);
    troupe.set_policy_index(100);
    for (; seconds > 0; --seconds, now += 1s) {
      describe(troupe_runs);
      consul.on_probe();
      consul.on_stats(
          object({{"LastContact", "0"}, {"LastTerm", consul_term}, {"LastIndex", consul_index}}));
      if (consul_runs)
        seen.note("dc1", consul.state(), "s1", now);
      if (troupe_runs)
        seen.note("dc1", troupe, "s1", now);
      seen.with_core("dc1", [at = seen.instant_of(now)](auto& core) { core.on_survey(at, at); });
    }
    describe(troupe_runs);
    return consul.admit().has_value();
  }

  void describe(bool troupe_runs) {
    m::SeenState state;
    seen.describe("dc1", {}, state);
    consul.on_seen(state, troupe_runs);
  }
};

TEST(consul_standing, an_agent_with_live_troupe_servers_never_uses_consul) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    mixed_pool pool;
    for (int step = 0; step < 30; ++step) {
      pool.consul_term += static_cast<int>(random() % 2);
      pool.consul_index = static_cast<int>(random() % 200);
      if (random() % 10 == 0)
        pool.seen.forget("dc1");
      ASSERT_FALSE(pool.run(static_cast<int>(random() % 20), true, random() % 3 != 0)) << seed;
    }
  }
}

TEST(consul_standing, a_server_that_ran_beside_troupe_is_no_successor) {
  mixed_pool pool;
  pool.run(5, true, true);
  EXPECT_FALSE(pool.run(60, false, true));
}

TEST(consul_standing, an_empty_server_needs_an_operator) {
  mixed_pool pool;
  pool.run(5, true, false);
  pool.consul_index = 20;
  EXPECT_FALSE(pool.run(60, false, true));
  pool.seen.forget("dc1");
  EXPECT_TRUE(pool.run(1, false, true));
}

TEST(consul_standing, an_agent_follows_servers_that_went_back_with_their_data) {
  mixed_pool pool;
  pool.run(5, true, false);
  EXPECT_TRUE(pool.run(4, false, true));
}

TEST(consul_standing, an_export_is_a_new_claim_although_its_terms_start_again) {
  mixed_pool pool;
  pool.run(5, true, true);
  pool.consul_term = 1;
  EXPECT_FALSE(pool.run(30, false, true));
  pool.consul_index = export_index_step + 1;
  EXPECT_TRUE(pool.run(4, false, true));
}

TEST(consul_standing, a_stray_troupe_server_takes_no_agent_from_consul) {
  mixed_pool pool;
  EXPECT_TRUE(pool.run(1, false, true));
  EXPECT_TRUE(pool.run(60, true, true));
}

TEST(consul_standing, a_restore_or_a_rebuild_begins_one_epoch) {
  mixed_pool pool;
  const auto has_rolled_back = [&] { return pool.seen.cores().at("dc1").rolled_back_at() != 0ms; };
  for (std::uint32_t epoch = 0; epoch < 3; ++epoch) {
    EXPECT_TRUE(pool.run(5, false, true));
    EXPECT_EQ(pool.seen.epoch("dc1"), epoch);
    pool.consul.on_restore(epoch);
  }
  pool.run(5, false, true);
  EXPECT_FALSE(has_rolled_back());
  pool.consul_index = 20;
  EXPECT_TRUE(pool.run(5, false, true));
  EXPECT_EQ(pool.seen.epoch("dc1"), 4);
  EXPECT_TRUE(has_rolled_back());
}

TEST(consul_standing, a_server_without_a_leader_is_outdated) {
  server_standing standing;
  for (const auto& [contact, is_outdated] :
       {std::pair("0", false), {"31.5ms", false}, {"4s", true}, {"never", true}}) {
    standing.on_stats(object({{"LastContact", contact}}));
    EXPECT_EQ(standing.is_outdated(), is_outdated) << contact;
  }
}

}  // namespace

}  // namespace troupe::actors::consul
