#include "actors/cluster/leader/leader_duties_actor.hpp"

#include <algorithm>

#include <gtest/gtest.h>

#include "actors/cluster/requests.hpp"
#include "tests/actors/agent/registry/test_router.hpp"
#include "tests/storage/replica.hpp"
#include "tests/support/played_raft_peer.hpp"

namespace troupe::actors::leader_duties_actor_cases {
namespace {

using namespace std::chrono_literals;

class leader_duties_test : public testing::Test {
 protected:
  leader_duties_test() {
    leader_duties_settings settings;
    settings.self.set_node("n1");
    settings.self.set_id("id-1");
    settings.self.set_address("127.0.0.1");
    settings.self.set_datacenter("dc1");
    settings.members.hearing.silence_max = 0s;
    settings.ca_cluster_id = "11111111-2222-3333-4444-555555555555";
    raft = world.system.spawn([] {
      return tests::played<raft_peer_actor>(
          [](const m::RaftStatusQuery&) { return m::RaftStatus{}; });
    });
    router = tests::spawn_test_router(world.system, script);
    node_context node{&world.system};
    node.raft_peer = tests::as_raft_peer(raft);
    node.router = router;
    node.state = &stored.machine().state();
    node.unix_now_ns = [] { return 1000'000'000'000; };
    duties = start_leader_duties(node, settings);
    hears(m::MemberEvent::JOINED, "n1");
  }
  ~leader_duties_test() override {
    caf::anon_send_exit(duties, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(raft, caf::exit_reason::user_shutdown);
    world.run();
  }
  void leads(bool does, std::uint64_t term = 1) {
    tests::send_leadership(duties, does, term);
    world.run();
  }

  // How often this node was taken out of the catalog.
  std::ptrdiff_t removals(const std::string& node) const {
    return std::count_if(
        script.proposed.begin(), script.proposed.end(),
        [&](const m::Command& command) { return command.deregister().node() == node; });
  }
  void hears(m::MemberEvent::Kind kind, const std::string& node) {
    m::MemberEvent event;
    event.set_kind(kind);
    auto& member = *event.add_members();
    member.set_name(node);
    member.set_addr("127.0.0.1");
    member.set_status(kind == m::MemberEvent::LEFT ? m::Member::LEFT : m::Member::ALIVE);
    (*member.mutable_tags())["role"] = node == "n1" ? "consul" : "node";
    caf::anon_send(duties, event);
    world.run();
  }

  tests::temporary_directory folder;
  storage::tests::replica stored{folder.path()};  // no proposal reaches it
  tests::virtual_system world;
  tests::router_script script;
  raft_peer_actor raft;
  router_actor router;
  leader_duties_actor duties;
};

TEST_F(leader_duties_test, a_new_leader_has_a_root_and_its_node_without_any_time_passing) {
  EXPECT_TRUE(script.proposed.empty());
  leads(true);
  ASSERT_EQ(script.proposed.size(), 2U);
  bool root = false;
  bool node = false;
  for (const auto& command : script.proposed) {
    root = root || (command.has_ca_root() &&
                    command.ca_root().cluster_id() == "11111111-2222-3333-4444-555555555555");
    node = node || command.register_().check().check_id() == "serfHealth";
  }
  EXPECT_TRUE(root);
  EXPECT_TRUE(node);
}

TEST_F(leader_duties_test, a_root_that_is_there_is_left_alone) {
  script.roots.set_active_root_id("aa:bb");
  leads(true);
  ASSERT_EQ(script.proposed.size(), 1U);
  EXPECT_TRUE(script.proposed[0].has_register_());
}

TEST_F(leader_duties_test, what_failed_is_tried_again_soon_and_ends_with_the_leadership) {
  script.fails = true;
  leads(true);
  EXPECT_TRUE(script.proposed.empty());
  world.advance(50ms);
  EXPECT_TRUE(script.proposed.empty());
  script.fails = false;
  leads(false, 2);
  world.advance(10min);
  EXPECT_TRUE(script.proposed.empty()) << "no longer the leader";
  script.fails = true;
  leads(true, 3);
  script.fails = false;
  world.advance(50ms);
  EXPECT_EQ(script.proposed.size(), 2U);
}

TEST_F(leader_duties_test, who_left_and_writes_again_is_not_removed_again_at_once) {
  m::Command registration;
  registration.mutable_register_()->set_node("c1");
  registration.mutable_register_()->set_address("127.0.0.1");
  stored.run(registration);
  hears(m::MemberEvent::LEFT, "c1");
  leads(true);
  EXPECT_EQ(removals("c1"), 1);
  for (int i = 0; i < 20; ++i)
    hears(m::MemberEvent::UPDATED, "c2");
  hears(m::MemberEvent::LEFT, "c1");
  EXPECT_EQ(removals("c1"), 1) << "its rows are there because it is back";
  world.advance(5s);
  EXPECT_EQ(removals("c1"), 2) << "it was not";
  hears(m::MemberEvent::JOINED, "c1");
  hears(m::MemberEvent::LEFT, "c1");
  EXPECT_EQ(removals("c1"), 3) << "it left once more";
}

TEST_F(leader_duties_test, a_failed_update_is_retried_with_backoff_and_delays_no_other_member) {
  script.roots.set_active_root_id("aa:bb");
  script.refused_service = "consul";  // which only the server has
  leads(true);
  EXPECT_EQ(script.refusals, 1);
  for (const auto pause : {50ms, 100ms, 200ms})
    world.advance(pause);
  EXPECT_EQ(script.refusals, 4);
  hears(m::MemberEvent::JOINED, "c1");
  ASSERT_EQ(script.proposed.size(), 1U);
  EXPECT_EQ(script.proposed[0].register_().node(), "c1");
  EXPECT_EQ(script.refusals, 4);
  script.refused_service.clear();
  world.advance(400ms);
  ASSERT_EQ(script.proposed.size(), 2U) << "the retry is of the server alone";
  EXPECT_EQ(script.proposed[1].register_().node(), "n1");
}

TEST_F(leader_duties_test, a_member_update_is_bound_to_its_term_and_is_not_forwarded) {
  leads(true, 7);
  hears(m::MemberEvent::JOINED, "c1");
  EXPECT_EQ(script.last_proposal.command().register_().node(), "c1");
  EXPECT_EQ(script.last_proposal.only_in_term(), 7U);
  EXPECT_TRUE(script.last_proposal.context().to_leader());
}

TEST_F(leader_duties_test, members_are_looked_at_every_minute) {
  script.roots.set_active_root_id("aa:bb");  // a missing root would be proposed again too
  leads(true);
  const auto before = script.proposed.size();
  world.advance(59s);
  EXPECT_EQ(script.proposed.size(), before);
  world.advance(1s);
  EXPECT_EQ(script.proposed.size(), before + 1) << "its rows are still missing";
}

}  // namespace
}  // namespace troupe::actors::leader_duties_actor_cases
