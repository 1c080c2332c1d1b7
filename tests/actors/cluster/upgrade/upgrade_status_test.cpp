#include "actors/cluster/upgrade/upgrade_status.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "messages/version.hpp"
#include "tests/actors/cluster/servers/some_servers.hpp"

namespace troupe::actors::autopilot {
namespace {

struct upgraded_servers {
  upgraded_servers() {
    for (const std::string name : {"a", "b", "c", "d"}) {
      auto& server = *own.mutable_configuration()->add_servers();
      server.set_id(name);
      server.set_node(name);
      reports[name].set_feature_level(messages::log_vocabulary);
      reports[name].set_cluster_id_committed(true);
    }
    reports["a"].set_is_leader(true);
    for (auto& [name, report] : reports)
      report.MergeFrom(own);
  }
  messages::UpgradeStatus status() const { return upgrade_status(own, reports, members); }

  messages::RaftStatus own;
  std::map<std::string, messages::RaftStatus> reports;
  messages::Members members;
};

TEST(upgrade_status, names_each_server_that_blocks_finalizing) {
  upgraded_servers cluster;
  EXPECT_TRUE(cluster.status().blockers().empty());
  cluster.reports["b"].set_feature_level(7);
  cluster.reports["b"].set_version("0.11.0");
  cluster.reports["c"].Clear();
  cluster.reports.erase("d");
  for (const auto state :
       {messages::Member::ALIVE, messages::Member::FAILED, messages::Member::LEFT})
    (*cluster.members.add_members() = servers::some_server("e", 5)).set_status(state);
  auto& retired = *cluster.members.add_members() = servers::some_server("f", 6);
  retired.set_status(messages::Member::LEFT);
  (*retired.mutable_tags())["troupe_level"] = std::to_string(messages::log_vocabulary);
  const auto status = cluster.status();
  EXPECT_EQ(status.agents_size(), 7);
  EXPECT_EQ(
      std::ranges::count(status.agents(), std::string("left"), &messages::UpgradeAgent::status), 1);
  EXPECT_EQ(std::vector(status.blockers().begin(), status.blockers().end()),
            (std::vector<std::string>{"b runs 0.11.0", "c runs 0.10.0 or earlier",
                                      "d did not respond, so its version is unknown",
                                      "e is joining with an older version"}));
}

TEST(upgrade_status, promises_a_rollback_only_with_the_report_of_a_leader) {
  upgraded_servers cluster;
  EXPECT_EQ(cluster.status().rollback(), "possible");
  cluster.reports.erase("a");
  EXPECT_EQ(cluster.status().rollback(), "unknown");
  EXPECT_EQ(cluster.status().feature_level(), 0U);
  cluster.reports["c"].mutable_configuration()->set_feature_level(messages::log_vocabulary);
  cluster.reports["c"].set_configuration_index(5);
  EXPECT_EQ(cluster.status().rollback(), "impossible");
  EXPECT_TRUE(cluster.status().blockers().empty());
  cluster.reports["b"].set_is_leader(true);  // elected without that entry
  EXPECT_EQ(cluster.status().rollback(), "possible");
  EXPECT_EQ(cluster.status().blockers_size(), 1);
}

}  // namespace
}  // namespace troupe::actors::autopilot
