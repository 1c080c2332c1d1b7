// The pure parts of the problem list.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "actors/problems/agent_reports.hpp"
#include "actors/problems/agent_rules.hpp"
#include "actors/problems/check_rules.hpp"
#include "actors/problems/cluster_rules.hpp"
#include "actors/problems/lost_services.hpp"
#include "actors/problems/problem_list.hpp"
#include "actors/problems/sync_rules.hpp"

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
  effect.add_caused_by(problem_id("peering"));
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

TEST(problem_rules, a_service_has_one_entry_whatever_its_causes) {
  failing_checks failing{.nodes = {}, .instance_counts = {{"web", 6}, {"db", 2}}};
  for (const auto* node : {"a", "b", "c", "d"})
    failing.nodes[node] = {node, {{role::gossip}}, {{"1", {"web"}}}};
  const auto listed = [&] {
    return group_checks(
               failing, [](auto, auto) { return true; }, true)
        .problems;
  };
  ASSERT_THAT(brief(listed()), ElementsAre("critical node_down/web/"));
  EXPECT_EQ(listed()[0].impact(), "2 of 6 healthy");
  EXPECT_EQ(listed()[0].detail(), "Node a is down; Node b is down; Node c is down; and 1 more");
  EXPECT_THAT(listed()[0].explains(), testing::Contains(problem_id("agent", "d")));

  failing.nodes["a"].instances["2"] = {"db"};
  failing.nodes["e"] = {"e", {}, {{"1", {"web", {{role::plain, false}}}}}};
  const auto all = listed();
  ASSERT_THAT(brief(all), ElementsAre("warning node_down//a", "critical service_check/web/"));
  for (const auto& each : all) {
    ASSERT_EQ(each.services_size(), 1);
    EXPECT_EQ(each.services(0).severity(), each.severity());
  }
  EXPECT_EQ(all[0].services(0).name(), "db");
}

TEST(problem_rules, an_unfinished_upgrade_lag_and_an_overdue_backup) {
  const auto status = parsed<m::DatacenterStatus>(R"(now: 4000000000
      servers {voter: true state: "ok" version: "0.12.0" leader: true snapshot_interval_seconds: 1 last_snapshot: 1}
      servers {voter: true state: "ok" version: "0.11.0"}
      servers {voter: true state: "unreachable" node: "c"})");
  EXPECT_THAT(brief(server_problems(status, "a", 5)),
              ElementsAre("warning server_unreachable//c", "warning redundancy//",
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

TEST(problem_rules, a_reachable_quorum_without_a_leader_is_no_margin) {
  auto status = parsed<m::DatacenterStatus>(R"(servers {voter: true state: "ok"}
      servers {voter: true state: "ok"} servers {voter: true state: "unreachable" node: "c"})");
  const auto impact = [&] { return server_problems(status, "a", 0).at(0).impact(); };
  EXPECT_THAT(impact(), testing::StartsWith("2 of 3 voters reachable, but none leads"));
  status.mutable_servers(0)->set_leader(true);
  EXPECT_EQ(impact(), "2 of 3 voters reachable; the next failure is an outage");
}

TEST(problem_rules, a_departed_server_counts_until_the_cluster_is_complete_without_it) {
  const auto voting = [](std::string_view names) {
    m::DatacenterStatus status;
    for (const char name : names) {
      auto& server = *status.add_servers();
      server.set_node(std::string(1, name));
      server.set_voter(true);
    }
    return status;
  };
  departed_servers departed;
  departed.set({"e"});
  EXPECT_THAT(departed.unreplaced(voting("abcde"), 0), ElementsAre("e"));
  EXPECT_THAT(departed.unreplaced(voting("abcd"), 0), ElementsAre("e"));
  EXPECT_THAT(departed.unreplaced(voting("abc"), 5), ElementsAre("e"));
  EXPECT_THAT(departed.unreplaced(voting("abcdf"), 5), IsEmpty());
  EXPECT_THAT(departed.unreplaced(voting("abcdfg"), 0), IsEmpty());
  departed.set({"a", "e"});
  EXPECT_THAT(departed.unreplaced(voting("bcdf"), 0), ElementsAre("a"));
  departed.set({"a"});  // e has returned, and fails again
  departed.set({"a", "e"});
  EXPECT_THAT(departed.unreplaced(voting("bcdf"), 0), ElementsAre("a", "e"));
}

TEST(problem_rules, a_certificate_warns_by_its_lifetime) {
  using std::chrono::days;
  EXPECT_TRUE(certificate_conditions({{0s, days(3)}, {0s, days(3'000'000)}}, days(2)).empty());
  EXPECT_FALSE(certificate_conditions({{0s, days(90)}}, days(77)).at(0).is_critical);
  EXPECT_TRUE(certificate_conditions({{0s, days(90)}}, days(89)).at(0).is_critical);
  m::ProxyConfig config;
  config.mutable_leaf()->set_valid_before(unix_time(72h).count());
  EXPECT_TRUE(proxy_conditions(config, "web", 67h).empty());
  EXPECT_EQ(proxy_conditions(config, "web", 69h).at(0).kind.name, "certificate");
}

// One letter for each instance: healthy, failed, starting, unchecked, or down during maintenance.
std::string status_of(std::string_view instances) {
  failing_checks failing{.nodes = {}, .instance_counts = {{"web", instances.size()}}};
  for (const char each : instances) {
    const auto name = std::to_string(failing.nodes.size());
    const failing_check check{.is_starting = each == 's' || each == 'u' || each == 'p',
                              .has_run = each != 'u',
                              .is_of_pod = each == 'p' || each == 'P'};
    if (each != 'h')
      failing.nodes[name] = {name, {}, {{"1", {"web", {check}}}}};
    if (each == 'm')
      failing.nodes[name].checks = {{role::gossip}, {role::maintenance}};
  }
  const auto all = [](auto, auto) { return true; };
  return make_list(root_causes(group_checks(failing, all, true).problems), {}).status();
}

TEST(problem_rules, severity_follows_the_lost_capacity) {
  for (const auto* instances : {"f", "s", "hff", "mf", "uf", "hffss"})
    EXPECT_EQ(status_of(instances), critical) << instances;
  for (const auto* instances : {"hhhhhhhhhhhhhhhhhhhf", "hf", "hsss", "hmmf", "u", "m"})
    EXPECT_EQ(status_of(instances), warning) << instances;
  EXPECT_EQ(status_of("hm"), "ok");
}

// p: a new pod; P: one that has failed, or is past its grace.
TEST(problem_rules, a_new_pod_is_no_problem_beside_a_healthy_one) {
  EXPECT_EQ(status_of("hppp"), "ok");
  EXPECT_EQ(status_of("hhP"), warning);
  EXPECT_EQ(status_of("pp"), critical);
}

TEST(problem_rules, a_sync_stalls_unless_its_heartbeat_changes_or_there_is_no_leader) {
  sync_heartbeats syncs;
  std::vector<sync_lock> locks{{"k", "2027-01-03T12:00:00Z", true, true}};
  const auto stalled_at = [&](std::chrono::seconds time, bool has_leader = true) {
    return brief(syncs.update(locks, has_leader, at(time)));
  };
  for (const auto time : {0s, 30s, 60s})
    EXPECT_THAT(stalled_at(time, false), IsEmpty());
  EXPECT_THAT(stalled_at(99s), IsEmpty());
  EXPECT_THAT(stalled_at(100s), ElementsAre("critical kubernetes_sync//k"));
  EXPECT_THAT(stalled_at(101s, false), ElementsAre("critical kubernetes_sync//k"));
  locks[0].heartbeat = "2027-01-03T12:01:42Z";
  EXPECT_THAT(stalled_at(102s), IsEmpty());
}

TEST(problem_rules, a_lock_in_another_case_is_no_problem_while_the_node_is_synced) {
  sync_heartbeats syncs;
  EXPECT_THAT(syncs.update({{"K", "1"}, {"k", "1"}}, true, at(0s)), IsEmpty());
  EXPECT_THAT(syncs.update({{"K", "1"}, {"k", "2"}}, true, at(100s)), IsEmpty());
  EXPECT_THAT(brief(syncs.update({{"K", "1"}, {"k", "2"}}, true, at(140s))),
              testing::Contains("warning kubernetes_sync//k"));
}

TEST(problem_rules, a_sync_without_heartbeats_lives_while_it_holds_its_lock) {
  sync_heartbeats syncs;
  for (const auto time : {0s, 100s})
    EXPECT_THAT(syncs.update({{"k", "", true}}, true, at(time)), IsEmpty());
  EXPECT_THAT(syncs.update({{"k", "", false}}, true, at(139s)), IsEmpty());
  EXPECT_THAT(brief(syncs.update({{"k", "", false}}, true, at(140s))),
              ElementsAre("warning kubernetes_sync//k"));
}

TEST(problem_rules, traffic_is_critical_if_most_of_it_fails_without_a_denial) {
  const auto judge = [](const std::string& rates) {
    return make_list(
        traffic_problems(parsed<m::Traffic>(
            "edges {source {name: 'web'} destination {name: 'db'} history {" + rates + "}}")),
        {});
  };
  EXPECT_EQ(judge("").status(), "ok");
  EXPECT_EQ(judge("connections: 100 failed: 4").status(), "ok");
  EXPECT_EQ(judge("connections: 100 failed: 5").status(), warning);
  EXPECT_EQ(judge("connections: 0.1 failed: 0.1").status(), warning)
      << "one connection in one report";
  const auto broken = judge("connections: 10 failed: 10").problems(0);
  EXPECT_EQ(broken.severity(), critical);
  EXPECT_THAT(broken.next_step(),
              testing::HasSubstr("troubleshoot proxy -sidecar-for web -upstream db`"));
  const auto denied = judge("connections: 10 failed: 10 denied: 10").problems(0);
  EXPECT_EQ(denied.severity(), warning);
  EXPECT_THAT(denied.next_step(), testing::HasSubstr("intention why web db`"));
}

TEST(problem_list, an_election_is_critical_only_if_it_lasts) {
  problem_sources sources;
  for (const auto time : {100s, 109s, 110s}) {
    sources.set("s", {on("", "no_leader", critical)}, at(time));
    EXPECT_EQ(sources.lasting(at(time).steady).at(0).severity(), time < 110s ? warning : critical);
  }
}

TEST(problem_rules, a_reaped_service_is_lost_until_it_has_returned_once) {
  const auto reported = parsed<m::Problems>("problems {kind: 'service_lost' service: 'web'}");
  failing_checks dying;
  dying.nodes["a"] = {"a", {}, {{"1", {"web", {{role::plain}}}}}};
  lost_services lost;
  const auto is_lost = [&](const failing_checks& failing, std::size_t instances) {
    lost.update(reported, failing, {[instances](const auto&) { return instances; }, {}}, 0s);
    return !lost.apply(reported).empty();
  };
  EXPECT_FALSE(is_lost(dying, 1));
  EXPECT_TRUE(is_lost({}, 0));
  EXPECT_FALSE(is_lost({}, 1));
  EXPECT_FALSE(is_lost({}, 0));
}

TEST(problem_rules, an_upstream_with_a_failover_or_with_last_known_endpoints_works) {
  const auto with_failover = [](const std::string& target) {
    return brief(condition_problems(
        proxy_conditions(
            parsed<m::ProxyConfig>("upstreams {name: 'db' splits {weight: 1 targets: ['a', 'b']} "
                                   "targets {key: 'a' value {}} targets {key: 'b' value {" +
                                   target + "}}}"),
            "web", 0s),
        "n"));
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
  forged.set_id(problem_id("no_leader"));
  forged.add_explains(problem_id("agent", "b"));
  forged.set_runbook("javascript:");
  forged.set_next_step("Run `rm`");
  forged.set_remedy("Run `rm`");
  agent_reports reports;
  reports.receive(make_report("a", {forged, on("b", "no_leader")}), {});
  const auto all = reports.all();
  ASSERT_THAT(brief(all), ElementsAre("warning shedding//", "unknown agent_unchecked//"));
  EXPECT_EQ(all[0].node(), "a");
  EXPECT_EQ(make_list(all, {}).problems(0).next_step(), find_kind("shedding")->next_step);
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
