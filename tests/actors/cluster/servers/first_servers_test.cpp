#include "actors/cluster/servers/first_servers.hpp"

#include <gtest/gtest.h>

#include "tests/actors/cluster/servers/some_servers.hpp"

namespace troupe::actors::servers {
namespace {

using messages::MemberEvent;

const auto three = list_of({some_server("a", 1), some_server("b", 2), some_server("c", 3)});

std::vector<server_member> asked_by(const server_list& list, const std::string& id) {
  const auto step = next_step(list, id);
  const auto* asks = std::get_if<ask_for_promises>(&step);
  return asks ? asks->servers : std::vector<server_member>();
}

std::vector<promise_answer> all_promise(const std::vector<server_member>& asked) {
  std::vector<promise_answer> answers;
  for (const auto& server : asked)
    answers.push_back({server.id, true, {}, false});
  return answers;
}

TEST(first_servers, one_of_them_alone_asks_the_others) {
  EXPECT_EQ(asked_by(three, "id-a").size(), 3u);
  EXPECT_TRUE(asked_by(three, "id-b").empty());
  EXPECT_TRUE(asked_by(three, "id-c").empty());
}

TEST(first_servers, wait_until_as_many_as_expected_are_alive) {
  auto list = list_of({some_server("a", 1), some_server("b", 2)});
  EXPECT_TRUE(asked_by(list, "id-a").empty());
  list.take(event(MemberEvent::FAILED, {some_server("c", 3)}));
  EXPECT_TRUE(asked_by(list, "id-a").empty());
  list.take(event(MemberEvent::JOINED, {some_server("c", 3)}));
  EXPECT_EQ(asked_by(list, "id-a").size(), 3u);
}

TEST(first_servers, a_server_that_expects_nobody_never_begins) {
  const auto list = list_of({some_server("a", 1, 0), some_server("b", 2), some_server("c", 3)});
  EXPECT_TRUE(asked_by(list, "id-a").empty());
}

std::vector<std::string> initiators_in(const server_list& list) {
  std::vector<std::string> found;
  for (const auto& [id, server] : list.by_id()) {
    if (!asked_by(list, id).empty())
      found.push_back(server.node);
  }
  return found;
}

messages::Member with_tag(messages::Member server, const char* name, const char* value) {
  (*server.mutable_tags())[name] = value;
  return server;
}

TEST(first_servers, exactly_one_initiates_whichever_have_bootstrap_expect) {
  constexpr int count = 5;  // the second is a read replica
  for (unsigned having = 1; having < 1U << count; ++having) {
    std::vector<messages::Member> members;
    for (int i = 0; i < count; ++i)
      members.push_back(some_server(std::to_string(i), i, (having >> i & 1U) != 0 ? 4 : 0));
    members[1] = with_tag(members[1], "read_replica", "1");
    EXPECT_EQ(initiators_in(list_of(members)).size(), 1u) << having;
  }
}

TEST(first_servers, an_older_version_initiates_only_as_the_first_voter) {
  const auto older = with_tag(some_server("b", 2), "troupe_version", "0.9.0");
  const auto newer = with_tag(some_server("c", 3), "troupe_version", "0.14.0");
  EXPECT_EQ(initiators_in(list_of({some_server("a", 1, 0), older, newer})),
            std::vector<std::string>{"c"});
  EXPECT_EQ(initiators_in(list_of({older, newer, some_server("d", 4, 0)})),
            std::vector<std::string>{"b"});
}

TEST(first_servers, different_expectations_are_named_and_nothing_begins) {
  const auto list = list_of({some_server("a", 1), some_server("b", 2, 5), some_server("c", 3)});
  EXPECT_TRUE(initiators_in(list).empty());
  EXPECT_EQ(std::get<bootstrap_wait>(next_step(list, "id-a")).servers,
            "Member b has bootstrap_expect = 5, but a has 3");
}

std::string wait_of_b(const server_list& list, const std::vector<peer_status>& peers = {},
                      const messages::RaftStatus& own = {}) {
  const auto wait = explain_wait(list, "id-b", own, peers);
  return wait.reason + " | " + wait.servers;
}

TEST(first_servers, a_server_without_bootstrap_expect_explains_its_wait_too) {
  const auto own = some_server("b", 2, 0);
  EXPECT_EQ(wait_of_b(list_of({own})), "no live server has bootstrap_expect | Joined: b");
  EXPECT_EQ(wait_of_b(list_of({some_server("a", 1), own})),
            "2 of the 3 expected servers have joined | Joined: a, b");
  EXPECT_EQ(wait_of_b(list_of({some_server("a", 1), own, some_server("c", 3, 5)})),
            "the servers have different values of bootstrap_expect | Member c has "
            "bootstrap_expect = 5, but a has 3");
  EXPECT_EQ(wait_of_b(list_of({some_server("a", 1), own, some_server("c", 3)})),
            "another server has yet to start the first election | See the status of a");
}

TEST(first_servers, the_responses_of_the_others_explain_a_wait) {
  peer_status other{three.by_id().at("id-c"), std::nullopt};
  EXPECT_EQ(wait_of_b(three, {other}),
            "a server does not respond on its RPC port | No response: c");
  other.raft.emplace();
  messages::RaftStatus voting;
  *voting.mutable_configuration() = configuration_of(three);
  EXPECT_EQ(wait_of_b(three, {other}, voting),
            "the first election needs the vote of every server | Voters: a, b, c");
  other.raft->set_last_log_index(7);
  EXPECT_EQ(wait_of_b(three, {other}), "no leader has added it yet | In the cluster: c");
  EXPECT_TRUE(explain_wait(three, "id-b", {}, {other}).has_cluster);
}

TEST(first_servers, a_member_that_has_lost_its_log_has_bootstrapped) {
  messages::RaftStatus raft;
  EXPECT_FALSE(has_bootstrapped(raft));
  raft.set_refilling(true);
  EXPECT_TRUE(has_bootstrapped(raft));
}

messages::Member with_snapshot(messages::Member server) {
  (*server.mutable_tags())["snapshot"] = "ab";
  return server;
}

TEST(first_servers, only_the_first_with_a_snapshot_asks_and_none_while_it_is_down) {
  const auto importer = with_snapshot(some_server("b", 2));
  auto list = list_of(
      {some_server("a", 1), importer, with_snapshot(some_server("c", 3)), some_server("d", 4)});
  EXPECT_EQ(asked_by(list, "id-b").size(), 4u);
  EXPECT_TRUE(asked_by(list, "id-a").empty());
  EXPECT_TRUE(asked_by(list, "id-c").empty());
  list.take(event(MemberEvent::FAILED, {importer}));
  list.take(event(MemberEvent::JOINED, {with_snapshot(some_server("0", 5))}));
  for (const auto* id : {"id-0", "id-a", "id-c", "id-d"})
    EXPECT_TRUE(asked_by(list, id).empty()) << id;
}

TEST(first_servers, an_importer_waits_for_a_server_that_still_runs_consul) {
  auto consul = some_server("c", 3);
  (*consul.mutable_tags())["build"] = "1.14.11:abc";
  auto list = list_of({with_snapshot(some_server("a", 1)), some_server("b", 2), consul});
  EXPECT_TRUE(asked_by(list, "id-a").empty());
  list.take(event(MemberEvent::UPDATED, {some_server("c", 3)}));
  EXPECT_EQ(asked_by(list, "id-a").size(), 3u);
}

TEST(first_servers, wait_for_one_that_elects_itself) {
  auto alone = some_server("b", 2, 0);
  (*alone.mutable_tags())["bootstrap"] = "1";
  const auto list = list_of({some_server("a", 1), alone, some_server("c", 3), some_server("d", 4)});
  EXPECT_NE(std::get<bootstrap_wait>(next_step(list, "id-a")).reason, "");
}

TEST(first_servers, replicas_do_not_count_and_never_ask_but_stand_in_the_configuration) {
  auto replica = some_server("0", 9);
  (*replica.mutable_tags())["read_replica"] = "1";
  auto list = list_of({replica, some_server("a", 1), some_server("b", 2)});
  EXPECT_TRUE(asked_by(list, "id-a").empty());
  list.take(event(MemberEvent::JOINED, {some_server("c", 3)}));
  EXPECT_TRUE(asked_by(list, "id-0").empty());
  const auto asked = asked_by(list, "id-a");
  ASSERT_EQ(asked.size(), 4u);
  const auto outcome = outcome_of(asked, all_promise(asked), "id-a");
  int voters = 0;
  for (const auto& server : std::get<begin_with>(outcome).configuration.servers())
    voters += server.non_voter() ? 0 : 1;
  EXPECT_EQ(voters, 3);
}

TEST(first_servers, begin_once_all_have_promised) {
  const auto asked = asked_by(three, "id-a");
  auto answers = all_promise(asked);
  EXPECT_EQ(std::get<begin_with>(outcome_of(asked, answers, "id-a")).configuration.servers_size(),
            3);
  answers[2].granted = false;
  EXPECT_TRUE(std::holds_alternative<not_yet>(outcome_of(asked, answers, "id-a")));
  answers.pop_back();
  EXPECT_TRUE(std::holds_alternative<not_yet>(outcome_of(asked, answers, "id-a")));
}

TEST(first_servers, start_finalized_unless_one_is_older) {
  auto asked = asked_by(three, "id-a");
  asked[0].feature_level = asked[2].feature_level = 9;
  for (const unsigned level : {0U, 8U, 9U}) {
    asked[1].feature_level = level;
    const auto outcome = outcome_of(asked, all_promise(asked), "id-a");
    EXPECT_EQ(std::get<begin_with>(outcome).configuration.feature_level(), level);
  }
}

TEST(first_servers, take_the_configuration_that_another_one_has_been_told) {
  const auto asked = asked_by(three, "id-a");
  auto answers = all_promise(asked);
  answers[1].granted = false;
  answers[1].configuration = configuration_of(three);
  const auto outcome = outcome_of(asked, answers, "id-a");
  EXPECT_EQ(std::get<begin_with>(outcome).configuration.SerializeAsString(),
            answers[1].configuration.SerializeAsString());
}

TEST(first_servers, leave_a_datacenter_alone_that_is_there) {
  const auto asked = asked_by(three, "id-a");
  auto answers = all_promise(asked);
  answers[1].granted = false;
  answers[1].has_log = true;
  answers[1].configuration = configuration_of(three);
  EXPECT_TRUE(std::holds_alternative<there_is_one>(outcome_of(asked, answers, "id-a")));
  answers[1].has_log = false;
  answers[1].configuration = configuration_of(list_of({some_server("b", 2)}));
  EXPECT_TRUE(std::holds_alternative<there_is_one>(outcome_of(asked, answers, "id-a")));
}

}  // namespace
}  // namespace troupe::actors::servers
