// From what each server sees of Consul's clients to the leader's conclusions.
#include "actors/problems/consul_clients.hpp"

#include <gtest/gtest.h>

#include "actors/cluster_view/consul_callers.hpp"

namespace troupe::actors::problems::consul_clients_cases {
namespace {

constexpr auto address = "10.0.1.1";

struct datacenter {
  datacenter() {
    for (const auto* name : {"s1", "s2"})
      add(name, "10.0.0.1", "consul").mutable_tags()->insert({m::serves_consul_tag, "1"});
    add("c1", address, "node");
  }

  m::Member& add(const std::string& name, const std::string& at, const std::string& role) {
    auto& member = *members.add_members();
    member.set_name(name);
    member.set_addr(at);
    member.set_status(m::Member::ALIVE);
    member.mutable_tags()->insert({{"role", role}, {"build", "1.14.11:abc"}});
    return member;
  }

  const m::consul_verdicts& review() {
    for (auto& [name, callers] : servers) {
      m::AgentProblemReport report;
      report.set_node(name);
      callers.add_to(report, now);
      leader.receive(report);
    }
    leader.review(members, now);
    return leader.verdicts();
  }

  m::Members members;
  std::map<std::string, consul_callers> servers;
  consul_clients leader;
  steady_time now;
};

TEST(consul_clients, a_client_is_rejected_only_while_every_server_rejects_it) {
  datacenter dc;
  dc.servers["s1"].reject(address, "why", dc.now);
  EXPECT_TRUE(dc.review().empty());
  dc.servers["s2"].reject(address, "why", dc.now);
  EXPECT_EQ(dc.review(), (m::consul_verdicts{{"c1", "The servers reject its connections: why"}}));
  dc.servers["s2"].connect(address);
  EXPECT_EQ(dc.review(), (m::consul_verdicts{{"c1", ""}}));
  dc.servers["s2"].disconnect(address);
  EXPECT_TRUE(dc.review().empty());
}

TEST(consul_clients, a_rejection_gives_way_to_silence_and_says_nothing_at_a_shared_address) {
  datacenter dc;
  for (const auto* name : {"s1", "s2"})
    dc.servers[name].reject(address, "why", dc.now);
  dc.add("c2", address, "node");
  EXPECT_TRUE(dc.review().empty());
  dc.members.mutable_members()->RemoveLast();
  EXPECT_EQ(dc.review().size(), 1U);
  dc.now += consul_callers::rejection_lifetime;
  EXPECT_TRUE(dc.review().at("c1").starts_with("No server has had its connection"));
}

TEST(consul_clients, behind_nat_only_the_client_without_a_connection_is_rejected) {
  for (const auto* source : {"192.0.2.1", address}) {
    datacenter dc;
    dc.add("c2", "10.0.1.2", "node");
    dc.servers["s1"].connect(source);
    dc.servers["s1"].rename(source, "", "c2");
    dc.servers["s2"].note_unserved(source, "M", dc.now);
    EXPECT_EQ(dc.review(), (m::consul_verdicts{{"c2", ""}}));
    EXPECT_EQ(dc.leader.problems_of(dc.members.members(3)).size(), 1U);
    dc.now += 3min;
    EXPECT_FALSE(dc.review().contains("c1"));
    dc.now += 1s;
    EXPECT_NE(dc.review().at("c1"), "");
    EXPECT_EQ(dc.review().at("c2"), "");
    dc.servers["s2"].connect(source);
    dc.servers["s2"].rename(source, "", "c1");
    dc.servers["s1"].disconnect(source, "c2");
    EXPECT_EQ(dc.review(), (m::consul_verdicts{{"c1", ""}}));
    dc.now += 4min;
    EXPECT_NE(dc.review().at("c2"), "");
  }
}

TEST(consul_clients, the_allowed_silence_grows_with_the_interval_of_consuls_syncs) {
  for (const auto& [members, allowed] : {std::pair(128, 3min), {129, 4min}, {1024, 6min}}) {
    datacenter dc;
    while (dc.members.members_size() < members)
      dc.members.add_members();
    dc.servers["s1"];
    dc.servers["s2"];
    dc.review();
    dc.now += allowed;
    EXPECT_TRUE(dc.review().empty());
    dc.now += 1s;
    EXPECT_EQ(dc.review().size(), 1U);
  }
}

TEST(consul_clients, silence_means_nothing_while_a_report_is_missing_or_cut_short) {
  datacenter dc;
  const auto wait = [&] {
    dc.review();
    dc.now += 1h;
    return dc.review();
  };
  dc.servers["s1"].connect("192.0.2.1");
  EXPECT_TRUE(wait().empty());
  for (int i = 0; i < 50'000; ++i) {
    dc.servers["s2"].connect("192.0.2.1");
    dc.servers["s2"].rename("192.0.2.1", "", std::to_string(i));
  }
  EXPECT_TRUE(wait().empty());
}

TEST(consul_clients, a_failed_client_counts_as_served_only_while_its_own_connection_is_open) {
  datacenter dc;
  dc.servers["s1"].connect(address);
  dc.servers["s1"].rename(address, "", "c1");
  dc.members.mutable_members(2)->set_status(m::Member::FAILED);
  EXPECT_EQ(dc.review(), (m::consul_verdicts{{"c1", ""}}));
  dc.servers["s1"].disconnect(address, "c1");
  EXPECT_TRUE(dc.review().empty());
}

TEST(consul_clients, unserved_methods_are_bounded_and_expire) {
  datacenter dc;
  const auto client = dc.members.members(2);
  for (int i = 0; i < 100; ++i)
    dc.servers["s1"].note_unserved(address, "M" + std::to_string(i), dc.now);
  dc.review();
  ASSERT_EQ(dc.leader.problems_of(client).size(), 1U);
  EXPECT_EQ(dc.leader.problems_of(client)[0].detail(),
            "Not served: M0, M1, M2, M3, M4, M5, M6, M7");
  dc.now += consul_callers::method_lifetime;
  dc.review();
  EXPECT_TRUE(dc.leader.problems_of(client).empty());
}

TEST(consul_clients, a_report_stays_small_and_keeps_the_problems) {
  consul_callers callers;
  callers.reject("z", "why", {});
  for (int i = 0; i < 50'000; ++i)
    callers.connect(std::to_string(i));
  m::AgentProblemReport report;
  callers.add_to(report, {});
  EXPECT_EQ(report.consul_callers(0).address(), "z");
  EXPECT_TRUE(report.has_more_consul_callers());
  EXPECT_LT(report.ByteSizeLong(), 2 * consul_callers::report_bytes_max);
}

}  // namespace
}  // namespace troupe::actors::problems::consul_clients_cases
