#include "actors/cluster/servers/server_changes.hpp"

#include <gtest/gtest.h>

#include "tests/actors/cluster/servers/some_servers.hpp"

namespace troupe::actors::servers {
namespace {

using messages::MemberEvent;

class server_changes : public testing::Test {
 protected:
  std::optional<server_change> next() const { return next_change(now_, members_, "id-a"); }

  server_list members_ = list_of({some_server("a", 1), some_server("b", 2), some_server("c", 3)});
  messages::RaftConfiguration now_ = configuration_of(members_);
};

TEST_F(server_changes, none_where_members_and_configuration_agree) {
  EXPECT_FALSE(next());
}

TEST_F(server_changes, adds_a_server_that_came) {
  members_.take(event(MemberEvent::JOINED, {some_server("d", 4)}));
  ASSERT_TRUE(next());
  EXPECT_FALSE(next()->removes);
  EXPECT_EQ(next()->server.id(), "id-d");
}

TEST_F(server_changes, adds_a_replica_without_a_vote_and_leaves_it_so) {
  auto replica = some_server("d", 4);
  (*replica.mutable_tags())["read_replica"] = "1";
  members_.take(event(MemberEvent::JOINED, {replica}));
  ASSERT_TRUE(next());
  EXPECT_TRUE(next()->server.non_voter());
  *now_.add_servers() = next()->server;
  EXPECT_FALSE(next());
}

TEST_F(server_changes, adds_a_server_below_the_finalized_level_without_a_vote) {
  now_.set_feature_level(8);
  auto joining = some_server("d", 4);
  members_.take(event(MemberEvent::JOINED, {joining}));
  *now_.add_servers() = next().value().server;
  EXPECT_TRUE(now_.servers(3).non_voter());
  EXPECT_FALSE(next());
  (*joining.mutable_tags())["troupe_level"] = "8";
  members_.take(event(MemberEvent::UPDATED, {joining}));
  EXPECT_FALSE(next().value().server.non_voter());
}

TEST_F(server_changes, gives_a_vote_to_a_server_that_stayed_without) {
  now_.mutable_servers(1)->set_non_voter(true);
  ASSERT_TRUE(next());
  EXPECT_EQ(next()->server.id(), "id-b");
  EXPECT_FALSE(next()->server.non_voter());
}

TEST_F(server_changes, removes_one_that_left_and_never_one_that_failed) {
  members_.take(event(MemberEvent::FAILED, {some_server("b", 2)}));
  EXPECT_FALSE(next());
  members_.take(event(MemberEvent::LEFT, {some_server("b", 2)}));
  ASSERT_TRUE(next());
  EXPECT_TRUE(next()->removes);
  EXPECT_EQ(next()->server.id(), "id-b");
}

TEST_F(server_changes, removes_a_reaped_one_only_if_it_is_silent_has_left_or_is_replaced) {
  auto member = some_server("b", 2);
  for (const auto status : {messages::Member::LEFT, messages::Member::FAILED}) {
    member.set_status(status);
    members_.take(event(MemberEvent::REAPED, {member}));
    EXPECT_TRUE(next().value().removes);
    EXPECT_EQ(next().value().unless_it_responds, status == messages::Member::FAILED);
  }
  members_.take(event(MemberEvent::JOINED, {some_server("d", 2)}));
  EXPECT_EQ(next().value().server.id(), "id-b");
  EXPECT_FALSE(next().value().unless_it_responds);
}

TEST_F(server_changes, removes_one_that_returned_as_a_client) {
  auto client = some_server("b", 2);
  (*client.mutable_tags())["role"] = "node";
  EXPECT_TRUE(members_.take(event(MemberEvent::UPDATED, {client})));
  ASSERT_TRUE(next());
  EXPECT_TRUE(next()->removes);
  EXPECT_EQ(next()->server.id(), "id-b");
}

TEST_F(server_changes, a_postponed_removal_blocks_no_addition) {
  members_.take(event(MemberEvent::LEFT, {some_server("b", 2)}));
  members_.take(event(MemberEvent::JOINED, {some_server("d", 4)}));
  EXPECT_EQ(next_change(now_, members_, "id-a", {"id-b"}).value().server.id(), "id-d");
}

TEST_F(server_changes, never_removes_itself) {
  members_.take(event(MemberEvent::LEFT, {some_server("a", 1)}));
  EXPECT_FALSE(next());
}

TEST_F(server_changes, follows_a_server_to_another_address) {
  members_.take(event(MemberEvent::UPDATED, {some_server("b", 7)}));
  ASSERT_TRUE(next());
  EXPECT_EQ(next()->server.address(), "10.0.0.7:8300");
}

TEST_F(server_changes, renames_a_server_and_leaves_it_its_vote) {
  auto renamed = some_server("b", 2);
  renamed.set_name("z");
  (*renamed.mutable_tags())["read_replica"] = "1";
  members_.take(event(MemberEvent::JOINED, {renamed}));
  members_.take(event(MemberEvent::FAILED, {some_server("b", 2)}));
  ASSERT_TRUE(next());
  EXPECT_FALSE(next()->removes);
  EXPECT_EQ(next()->server.id(), "id-b");
  EXPECT_EQ(next()->server.node(), "z");
  EXPECT_FALSE(next()->server.non_voter());
  *now_.mutable_servers(1) = next()->server;
  EXPECT_FALSE(next());
}

TEST_F(server_changes, moves_an_id_to_another_member_only_while_the_configured_one_is_down) {
  const auto original = some_server("b", 2);
  auto copy = some_server("b", 9);
  copy.set_name("copy");
  members_.take(event(MemberEvent::JOINED, {copy}));
  members_.set_configuration(now_);
  EXPECT_FALSE(next());
  members_.take(event(MemberEvent::FAILED, {original}));
  EXPECT_EQ(next().value().server.node(), "copy");
  members_.take(event(MemberEvent::JOINED, {original}));
  for (const auto kind : {MemberEvent::FAILED, MemberEvent::JOINED, MemberEvent::LEFT}) {
    members_.take(event(kind, {copy}));
    EXPECT_FALSE(next());
  }
}

TEST_F(server_changes, removes_the_old_id_of_a_wiped_server_before_it_adds_the_new_one) {
  auto wiped = some_server("b", 2);
  (*wiped.mutable_tags())["id"] = "id-new";
  members_.take(event(MemberEvent::JOINED, {wiped}));
  ASSERT_TRUE(next());
  EXPECT_TRUE(next()->removes);
  EXPECT_EQ(next()->server.id(), "id-b");
  now_.mutable_servers()->DeleteSubrange(1, 1);
  ASSERT_TRUE(next());
  EXPECT_FALSE(next()->removes);
  EXPECT_EQ(next()->server.id(), "id-new");
}

}  // namespace
}  // namespace troupe::actors::servers
