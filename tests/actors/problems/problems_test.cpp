// The pure parts of the problem list.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "actors/problems/agent_reports.hpp"
#include "actors/problems/agent_rules.hpp"
#include "actors/problems/check_rules.hpp"
#include "actors/problems/cluster_rules.hpp"
#include "actors/problems/problem_list.hpp"

namespace troupe::actors::problems {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;
using role = failing_check::role;

template <class Message>
Message parsed(const std::string& text) {
  Message made;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &made));
  return made;
}

std::vector<std::string> brief(const problem_set& all) {
  std::vector<std::string> lines;
  for (const auto& each : all)
    lines.push_back(each.severity() + " " + each.id());
  return lines;
}

moment at(std::chrono::seconds time) {
  return {steady_time(time), time};
}

m::Problem on(const std::string& node, std::string_view kind, std::string_view severity = warning) {
  return make_problem({kind, severity, "title", {}, node});
}

TEST(problem_list, a_problem_keeps_its_start_and_outlives_a_failed_lookup) {
  problem_sources sources;
  sources.set("s", {on("a", "upstream")}, at(100s));
  EXPECT_THAT(sources.lasting(at(104s).steady), IsEmpty());
  sources.set("s", {on("a", "upstream")}, at(104s));
  EXPECT_EQ(unix_time(sources.lasting(at(105s).steady).at(0).since()), 100s);
  sources.fail("s", unchecked("s", "timeout"), at(106s));
  EXPECT_THAT(brief(sources.lasting(at(106s).steady)),
              ElementsAre("unknown unchecked//s", "warning upstream//"));
  sources.set("s", {}, at(107s));
  EXPECT_THAT(sources.lasting(at(107s).steady), IsEmpty());
}

TEST(problem_list, a_cause_hides_no_worse_effect_and_nodes_are_merged) {
  auto effect = on("a", "upstream", critical);
  effect.add_caused_by(id_of("peering"));
  EXPECT_EQ(root_causes({effect, on("", "peering", warning)}).size(), 2U);
  EXPECT_THAT(brief(root_causes({effect, on("", "peering", critical)})),
              ElementsAre("critical peering//"));
  const auto list = make_list(root_causes({on("a", "certificate"), on("b", "certificate", critical),
                                           on("c", "certificate")}),
                              {});
  EXPECT_EQ(list.problems(0).node(), "b");
  EXPECT_EQ(list.problems(0).title(), "title (and on 2 other nodes)");
}

TEST(problem_list, the_limit_keeps_the_worst_and_counts_all) {
  problem_set all(listed_max, on("a", "maintenance", maintenance));
  EXPECT_EQ(make_list(all, {}).status(), "ok");
  all.push_back(on("a", "backup"));
  auto list = make_list(all, {});
  merge_list(make_list({unchecked("dc2", "")}, {}), list);
  EXPECT_EQ(list.status(), "warning");
  EXPECT_EQ(list.problems(0).kind(), "backup");
  EXPECT_EQ(list.omitted(), 2);
  EXPECT_EQ(list.counts().at("maintenance"), listed_max);
}

TEST(problem_rules, a_node_explains_its_checks_but_a_warning_no_critical_alias) {
  failing_checks failing{.nodes = {}, .instance_counts = {{"web", 3}, {"db", 1}}};
  failing.nodes["a"] = {
      "a", {{role::gossip}, {role::plain}}, {{"1", {"web", {{role::plain}}}}, {"2", {"db"}}}};
  failing.nodes["b"] = {"b", {}, {{"1", {"web", {{role::plain, false}, {role::alias}}}}}};
  const auto list = make_list(group_checks(
                                  failing, [](auto, auto) { return true; }, true)
                                  .problems,
                              {});
  ASSERT_EQ(list.problems_size(), 2);
  EXPECT_EQ(list.problems(0).impact(), "No healthy instance of db; 2 instances affected");
  EXPECT_EQ(list.problems(1).impact(), "1 of 3 healthy");
}

TEST(problem_rules, an_unfinished_upgrade_lag_and_an_overdue_backup) {
  const auto status = parsed<m::DatacenterStatus>(R"(now: 4000000000
      servers {voter: true state: "ok" version: "0.12.0" leader: true snapshot_interval_seconds: 1 last_snapshot: 1}
      servers {voter: true state: "ok" version: "0.11.0"}
      servers {voter: true state: "unreachable" node: "c"})");
  EXPECT_THAT(brief(server_problems(status, "a", 5)),
              ElementsAre("critical server_unreachable//c", "warning redundancy//",
                          "warning upgrade//versions", "critical backup//"));
  EXPECT_THAT(brief(feature_level_problems(
                  parsed<m::RaftStatus>("leader_id: 'a' configuration {servers {}}"))),
              ElementsAre("warning upgrade//"));
  EXPECT_THAT(brief(replication_problems(parsed<m::ReplicationStatus>(R"(
      replicators {kind: "ca" state: "ok" lag_seconds: 60}
      replicators {kind: "acl" source: "a" destination: "b" state: "ok" lag_seconds: 61})"))),
              ElementsAre("warning replication//acl from a to b"));
}

TEST(problem_rules, four_voters_are_too_few_only_after_one_has_gone) {
  m::DatacenterStatus status;
  while (status.servers_size() < 4)
    status.add_servers()->set_voter(true);
  EXPECT_THAT(server_problems(status, "a", 0), IsEmpty());
  EXPECT_EQ(server_problems(status, "a", 0, {"e"}).at(0).detail(), "Failed or left: e");
  auto all = autopilot_problems(parsed<m::AutopilotState>("servers {name: 'e'}"));
  all.push_back(server_problems(status, "a", 0, {"e"}).at(0));
  EXPECT_THAT(brief(root_causes(all)), ElementsAre("warning redundancy//"));
}

TEST(problem_rules, a_certificate_warns_by_its_lifetime) {
  using std::chrono::days;
  EXPECT_THAT(certificate_problems({{0s, days(3)}, {0s, days(3'000'000)}}, "a", days(2)),
              IsEmpty());
  EXPECT_EQ(certificate_problems({{0s, days(90)}}, "a", days(77)).at(0).severity(), warning);
  EXPECT_EQ(certificate_problems({{0s, days(90)}}, "a", days(89)).at(0).severity(), critical);
}

TEST(problem_rules, a_disk_is_slow_by_its_recent_writes) {
  load_rules rules;
  const auto judge = [&](std::uint64_t writes, double ms, std::chrono::seconds time) {
    metrics_reading totals;
    totals.samples.push_back({{"raft.leader.dispatchLog"}, "", {writes, ms}});
    return brief(rules.judge(totals, "a", steady_time(time)));
  };
  EXPECT_THAT(judge(1000, 1000, 0s), IsEmpty());
  EXPECT_THAT(judge(1002, 1600, 2s), ElementsAre("warning slow_disk//a"));
  EXPECT_THAT(judge(1002, 1600, 2s + load_rules::hold), IsEmpty());
}

TEST(problem_rules, an_upstream_with_a_failover_or_with_last_known_endpoints_works) {
  const auto with_failover = [](const std::string& target) {
    return brief(proxy_problems(
        parsed<m::ProxyConfig>("upstreams {name: 'db' splits {weight: 1 targets: ['a', 'b']} "
                               "targets {key: 'a' value {}} targets {key: 'b' value {" +
                               target + "}}}"),
        "web", "n"));
  };
  EXPECT_THAT(with_failover("endpoints {healthy: true}"), IsEmpty());
  EXPECT_THAT(with_failover("endpoints {healthy: true} problem: 'timeout'"), IsEmpty());
  EXPECT_THAT(with_failover("endpoints {}"), ElementsAre("critical upstream/web/db"));
  EXPECT_THAT(with_failover("unknown: true"),
              ElementsAre("critical upstream/web/db", "warning proxy_stale/web/"));
  for (const auto* target :
       {"unknown: true pending: true", "unknown: true endpoints {healthy: true}"})
    EXPECT_THAT(with_failover(target), ElementsAre("warning proxy_stale/web/"));
}

TEST(problem_reports, an_agent_cannot_report_or_hide_the_problems_of_others) {
  auto forged = on("b", "shedding");
  forged.set_id(id_of("no_leader"));
  forged.add_explains(id_of("agent", "b"));
  forged.set_runbook("javascript:");
  agent_reports reports;
  reports.receive(make_report("a", {forged, on("b", "no_leader")}), {});
  const auto all = reports.all();
  ASSERT_THAT(brief(all), ElementsAre("warning shedding//", "unknown agent_unchecked//"));
  EXPECT_EQ(all[0].node(), "a");
  EXPECT_TRUE(all[0].explains().empty() && all[0].runbook().empty());
}

TEST(problem_reports, a_new_leader_keeps_the_reports_until_their_agents_fall_silent) {
  agent_reports reports({on("a", "shedding"), on("failed", "certificate")}, at(0s).steady);
  const auto members = parsed<m::Members>(R"(
      members {name: "a" status: 1 tags {key: "troupe_version" value: "0.12.0"}}
      members {name: "old" status: 1} members {name: "failed" status: 4})");
  reports.review(members, at(30s).steady);
  EXPECT_THAT(brief(reports.all()),
              UnorderedElementsAre("warning shedding//", "warning agent_version//"));
  reports.review(members, at(31s).steady);
  EXPECT_THAT(brief(reports.all()),
              UnorderedElementsAre("unknown agent_silent//", "warning agent_version//"));
}

}  // namespace
}  // namespace troupe::actors::problems
