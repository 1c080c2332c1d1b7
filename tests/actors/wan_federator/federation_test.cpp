#include "actors/wan_federator/federation.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::wan {
namespace {

using messages::Member;

class seen_pools_test : public testing::Test {
 protected:
  Member& add(messages::Members& pool, const std::string& name, const std::string& datacenter,
              Member::Status status = Member::ALIVE) {
    auto& member = *pool.add_members();
    member.set_name(name);
    member.set_addr("10.0.0." + std::to_string(++last_));
    member.set_status(status);
    auto& tags = *member.mutable_tags();
    tags["role"] = "consul";
    tags["dc"] = datacenter;
    tags["id"] = "id-" + name.substr(0, name.find('.'));
    tags["port"] = "8300";
    return member;
  }
  void add_far(const std::string& node, const std::string& datacenter, double seconds,
               Member::Status status = Member::ALIVE) {
    add(seen_.wan, node + "." + datacenter, datacenter, status);
    place(node + "." + datacenter, seconds);
  }
  void place(const std::string& name, double seconds) {
    auto& entry = *seen_.coordinates.add_coordinates();
    entry.set_node(name);
    for (int i = 0; i < 8; ++i)
      entry.mutable_coord()->add_vec(i == 0 ? seconds : 0);
  }

  std::vector<std::string> names() const {
    std::vector<std::string> all;
    for (const auto& one : read_federation(seen_).datacenters)
      all.push_back(one.name);
    return all;
  }

  seen_pools seen_{.datacenter = "dc1", .node = "a", .wan = {}, .lan = {}, .coordinates = {}};
  int last_ = 0;
};

TEST_F(seen_pools_test, name_the_own_datacenter_and_then_the_nearest_first) {
  EXPECT_EQ(names(), std::vector<std::string>{"dc1"}) << "also before the pool knows anybody";
  add_far("a", "dc1", 0);
  add_far("f", "far", 0.2);
  add_far("n", "near", 0.05);
  add(seen_.wan, "u.unmeasured", "unmeasured");
  EXPECT_EQ(names(), (std::vector<std::string>{"dc1", "near", "far", "unmeasured"}));
}

TEST_F(seen_pools_test, name_an_older_server_of_another_datacenter_until_it_has_left) {
  add(seen_.wan, "b.dc1", "dc1");
  add(seen_.wan, "left.dc2", "dc2", Member::LEFT);
  (*add(seen_.wan, "new.dc2", "dc2").mutable_tags())["troupe_level"] = "8";
  (*add(seen_.wan, "consul.dc3", "dc3").mutable_tags())["build"] = "1.14.11:c0c5688c";
  EXPECT_EQ(read_federation(seen_).older_server(8), "");
  EXPECT_EQ(read_federation(seen_).older_server(9), "new.dc2");
  add(seen_.wan, "old.dc2", "dc2", Member::FAILED);
  EXPECT_EQ(read_federation(seen_).older_server(8), "old.dc2");
}

TEST_F(seen_pools_test, list_a_datacenters_servers_that_live_nearest_first) {
  add_far("a", "dc1", 0);
  add_far("x", "dc2", 0.3);
  add_far("y", "dc2", 0.1);
  add_far("z", "dc2", 0.05, Member::FAILED);
  const auto known = read_federation(seen_);
  ASSERT_NE(known.find("dc2"), nullptr);
  EXPECT_EQ(known.find("dc2")->ids, (std::vector<std::string>{"id-y", "id-x"}));
  EXPECT_EQ(known.find("dc3"), nullptr);
}

TEST_F(seen_pools_test, know_a_datacenter_whose_servers_failed_but_not_one_that_left) {
  add_far("a", "dc1", 0);
  add_far("x", "dead", 0.1, Member::FAILED);
  add_far("y", "left", 0.1, Member::LEFT);
  const auto known = read_federation(seen_);
  ASSERT_NE(known.find("dead"), nullptr);
  EXPECT_TRUE(known.find("dead")->ids.empty());
  EXPECT_EQ(known.find("left"), nullptr);
}

TEST_F(seen_pools_test, give_the_links_the_servers_of_others_alone) {
  add_far("a", "dc1", 0);
  add_far("x", "dc2", 0.1);
  auto& odd = add(seen_.wan, "no-server", "dc2");
  odd.mutable_tags()->erase("port");
  const auto servers = distant_servers(seen_);
  EXPECT_EQ(servers.source(), "wan");
  ASSERT_EQ(servers.servers_size(), 1);
  EXPECT_EQ(servers.servers(0).id(), "id-x");
  EXPECT_EQ(servers.servers(0).datacenter(), "dc2");
  EXPECT_EQ(servers.servers(0).port(), 8300U);
}

TEST_F(seen_pools_test, find_the_own_servers_that_are_not_in_the_pool_of_all) {
  add_far("a", "dc1", 0);
  const auto near = [this](const std::string& name, const char* port, Member::Status status) {
    (*add(seen_.lan, name, "dc1", status).mutable_tags())["wan_join_port"] = port;
  };
  near("a", "8302", Member::ALIVE);
  near("b", "8302", Member::ALIVE);
  near("c", "8302", Member::FAILED);
  near("switched-off", "-1", Member::ALIVE);
  (*add(seen_.lan, "client", "dc1").mutable_tags())["role"] = "node";
  EXPECT_EQ(missing_in_wan(seen_), std::vector<std::string>{"10.0.0.3:8302"});
}

TEST_F(seen_pools_test, give_a_leaving_server_nobody_to_join) {
  for (const auto* name : {"a", "b"})
    (*add(seen_.lan, name, "dc1").mutable_tags())["wan_join_port"] = "8302";
  auto& own = add(seen_.wan, "a.dc1", "dc1");
  for (const auto status : {Member::LEAVING, Member::LEFT}) {
    own.set_status(status);
    EXPECT_TRUE(missing_in_wan(seen_).empty());
  }
}

}  // namespace
}  // namespace troupe::actors::wan
