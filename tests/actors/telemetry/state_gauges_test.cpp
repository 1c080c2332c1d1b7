#include "actors/telemetry/state_gauges.hpp"

#include <cmath>
#include <map>

#include <gtest/gtest.h>

#include "messages/ca/authority.hpp"

namespace troupe::actors {
namespace {

class state_gauges_test : public testing::Test {
 protected:
  // "state.nodes;dc1", with the values of all labels.
  std::map<std::string, double> shown() const {
    std::map<std::string, double> all;
    for (const auto& each : registry_.totals().gauges) {
      auto name = each.name.path;
      for (const auto& [label, value] : each.name.labels)
        name += ";" + value;
      all[name] = each.value;
    }
    return all;
  }
  void tell(messages::MemberEvent::Kind kind, const std::string& name, const std::string& role) {
    messages::MemberEvent event;
    event.set_kind(kind);
    auto& member = *event.add_members();
    member.set_name(name);
    if (!role.empty())
      (*member.mutable_tags())["role"] = role;
    members_.take(event);
  }

  metrics_registry registry_;
  state_gauges gauges_{registry_, "dc1"};
  member_gauges members_{registry_, "dc1"};
};

TEST_F(state_gauges_test, what_the_state_holds_is_shown_by_both_names) {
  messages::DatacenterUsage usage;
  usage.set_nodes(3);
  usage.set_services(2);
  usage.set_service_instances(5);
  usage.set_billable_service_instances(4);
  (*usage.mutable_connect_service_instances())["connect-proxy"] = 1;
  (*usage.mutable_connect_service_instances())["of a client's own making"] = 9;
  gauges_.set(usage);
  gauges_.set_keys(7);
  auto all = shown();
  EXPECT_EQ(all.at("state.nodes;dc1"), 3);
  EXPECT_EQ(all.at("consul.state.nodes;dc1"), 3);
  EXPECT_EQ(all.at("state.services;dc1"), 2);
  EXPECT_EQ(all.at("state.service_instances;dc1"), 5);
  EXPECT_EQ(all.at("state.billable_service_instances;dc1"), 4);
  EXPECT_EQ(all.at("state.kv_entries;dc1"), 7);
  EXPECT_EQ(all.at("state.connect_instances;dc1;connect-proxy"), 1);
  EXPECT_EQ(all.at("state.connect_instances;dc1;mesh-gateway"), 0);
  EXPECT_FALSE(all.contains("state.connect_instances;dc1;of a client's own making"));
}

TEST_F(state_gauges_test, members_count_while_they_are_alive) {
  using messages::MemberEvent;
  tell(MemberEvent::JOINED, "s1", "consul");
  tell(MemberEvent::JOINED, "s2", "consul");
  tell(MemberEvent::JOINED, "c1", "node");
  tell(MemberEvent::JOINED, "somebody else", "");
  EXPECT_EQ(shown().at("members.servers;dc1"), 2);
  EXPECT_EQ(shown().at("members.clients;dc1"), 1);
  tell(MemberEvent::FAILED, "s2", "consul");
  tell(MemberEvent::REAPED, "s2", "consul");
  tell(MemberEvent::UPDATED, "s1", "consul");
  tell(MemberEvent::LEFT, "c1", "node");
  EXPECT_EQ(shown().at("members.servers;dc1"), 1);
  EXPECT_EQ(shown().at("members.clients;dc1"), 0);
  tell(MemberEvent::JOINED, "s2", "consul");
  EXPECT_EQ(shown().at("consul.members.servers;dc1"), 2);
}

TEST_F(state_gauges_test, the_authority_lasts_as_its_present_root) {
  EXPECT_TRUE(std::isnan(shown().at("mesh.active-root-ca.expiry")));
  messages::CaRoots roots;
  roots.add_roots()->set_not_after(5'000'000'000);
  auto& active = *roots.add_roots();
  active.set_active(true);
  active.set_not_after(100'000'000'000);
  gauges_.set(roots, 40'000'000'000);
  EXPECT_EQ(shown().at("mesh.active-root-ca.expiry"), 60);
  EXPECT_EQ(shown().at("mesh.active-signing-ca.expiry"), 60);
  auto options = messages::certificates::random_root_options(0);
  options.not_before_unix_s = 0;
  options.valid_s = 50;
  active.set_signing_cert(messages::certificates::make_root(options)->root().root_cert());
  gauges_.set(roots, 40'000'000'000);
  EXPECT_EQ(shown().at("mesh.active-root-ca.expiry"), 60);
  EXPECT_EQ(shown().at("mesh.active-signing-ca.expiry"), 10) << "a secondary's intermediate";
}

}  // namespace
}  // namespace troupe::actors
