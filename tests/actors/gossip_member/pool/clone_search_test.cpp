// Every short sequence of a clone's actions, with real gossip and a server's node_directory.
#include <map>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "actors/cluster_view/node_directory.hpp"
#include "tests/actors/gossip_member/pool/pool_world.hpp"
#include "tests/support/sizes.hpp"

namespace troupe::tests::clone_cases {
namespace {

struct identity {
  std::string name;
  char id;
  bool is_server = false;
};

class cloned_pool {
 public:
  explicit cloned_pool(identity clone) : of_clone_(std::move(clone)) {
    EXPECT_TRUE(world_.join(bystander_, server_) && world_.join(original_, server_));
    world_.run_for(2s);
  }

  // Join at the server, the bystander or the original; leave; be killed; wait.
  void act(char action) {
    const std::map<char, pool_world::node*> joins{
        {'s', &server_}, {'b', &bystander_}, {'o', &original_}};
    if (joins.contains(action)) {
      world_.join(*clone_, *joins.at(action));
    } else if (action == 'l' && !clone_->pool->is_name_taken()) {
      (void)clone_->pool->serf().leave(world_.now());
      world_.carry_out(*clone_);
    }
    world_.run_for(action == 'w' ? 70s : 3s);
    if (action == 'l' || action == 'k') {
      world_.kill(*clone_);
      clone_ = &start(of_clone_);
    }
  }

  // After each of the server's events, since a moment is enough to end a node's sessions.
  bool original_keeps_its_identity() {
    bool has_joined = false;
    for (const auto& event : server_.member_events) {
      apply(event);
      has_joined = has_joined || event.about->name == original_.name;
      if (has_joined && holder() != original_.where.text())
        return false;
    }
    return has_joined;
  }

  bool clone_succeeds_a_dead_original() {
    world_.kill(original_);
    world_.run_for(70s);
    const bool has_joined = world_.join(*clone_, server_);
    world_.run_for(70s);
    for (const auto& event : server_.member_events)
      apply(event);
    const auto known = server_.pool->serf().find(clone_->name);
    return has_joined && holder().empty() && known && known->where == clone_->where;
  }

  void kill_original() { world_.kill(original_); }
  gossip::id_status clone_status() const { return clone_->pool->identity().status; }

 private:
  static std::string uuid_of(char id) {
    return std::string("00000000-0000-0000-0000-00000000000") + id;
  }

  pool_world::node& start(const identity& as) {
    return world_.start(as.name, {}, [&](gossip::pool_settings& settings) {
      settings.serf.tags = {
          {"role", "node"}, {"dc", "dc1"}, {"build", "1.22.7"}, {"id", uuid_of(as.id)}};
      if (as.is_server) {
        settings.serf.tags["role"] = "consul";
        settings.serf.tags.insert({{"port", "8300"}, {"vsn", "2"}});
      }
      settings.filter = {gossip::serf::pool_kind::lan, as.name, uuid_of(as.id), "dc1"};
    });
  }

  void apply(const gossip::serf::member_event& event) {
    const auto member = described(*event.about, event.status);
    nodes_.set({member.name, member.tags.at("id"), member.where.text()},
               event.status == gossip::serf::member_status::alive);
  }

  std::string holder() const {
    return nodes_.holder({of_clone_.name, uuid_of(of_clone_.id), clone_->where.text()});
  }

  identity of_clone_;
  pool_world world_{1};
  pool_world::node& server_ = start({"server", '1'});
  pool_world::node& bystander_ = start({"bystander", '2'});
  pool_world::node& original_ = start({"web", '3'});
  pool_world::node* clone_ = &start(of_clone_);
  actors::node_directory nodes_;
};

void search(const identity& clone, const std::string& actions) {
  cloned_pool pool(clone);
  for (const char action : actions)
    pool.act(action);
  ASSERT_TRUE(pool.original_keeps_its_identity()) << clone.name << clone.id << " " << actions;
  ASSERT_TRUE(pool.clone_succeeds_a_dead_original()) << clone.name << clone.id << " " << actions;
  for (const char action : {'s', 'b', 'o', 'l', 'k', 'w'}) {
    if (std::ssize(actions) < size(2, 3) && !testing::Test::HasFailure())
      search(clone, actions + action);
  }
}

TEST(clone_search, a_server_learns_from_gossip_alone_that_its_id_is_taken) {
  using enum gossip::id_status;
  for (const auto* name : {"web", "other"}) {
    cloned_pool pool({name, '3', true});
    EXPECT_EQ(pool.clone_status(), uncontested);
    pool.act('s');
    EXPECT_EQ(pool.clone_status(), taken) << name;
    ASSERT_TRUE(pool.clone_succeeds_a_dead_original());
    EXPECT_EQ(pool.clone_status(), in_use) << name;
    cloned_pool moved({name, '3', true});
    moved.kill_original();
    moved.act('s');
    EXPECT_EQ(moved.clone_status(), contested) << name;
  }
}

// Neither pool learns a member from the other, so gossip does not bring them together again.
TEST(clone_search, two_pools_with_the_same_names_report_a_conflict_while_both_run) {
  for (const auto lifetime : {5s, 300s}) {
    pool_world world(1);
    auto& original = world.start("a");
    auto& copy = world.start("a");
    ASSERT_TRUE(world.join(world.start("b"), original) && world.join(world.start("b"), copy));
    ASSERT_TRUE(world.join(copy, original));
    world.run_for(lifetime);
    for (const auto* each : {&original, &copy}) {
      // One report every 5 s, after the 15 s that a move may take.
      const auto reports = std::ssize(each->conflicts);
      EXPECT_TRUE(lifetime == 5s ? reports == 0 : reports >= 55 && reports <= 59) << reports;
      for (const auto& conflict : each->conflicts)
        EXPECT_TRUE(conflict.newcomer == copy.where && conflict.holder == original.where);
    }
    world.kill(original);
    world.run_for(1s);
    copy.conflicts.clear();
    world.run_for(300s);
    EXPECT_TRUE(copy.conflicts.empty());
  }
}

TEST(clone_search, a_live_node_keeps_its_name_and_id) {
  for (const auto& clone : {identity{"web", '3'}, {"web", '4'}, {"other", '3'}})
    search(clone, "");
}

}  // namespace
}  // namespace troupe::tests::clone_cases
