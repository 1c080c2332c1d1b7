#include "actors/cluster/servers/dev_clusters.hpp"

#include <gtest/gtest.h>

#include "messages/cluster/link.pb.h"
#include "tests/actors/cluster/servers/some_servers.hpp"

namespace troupe::actors::servers {
namespace {

class dev_clusters : public ::testing::Test {
 protected:
  dev_clusters() {
    for (const auto* name : {"a", "b", "c"}) {
      auto member = some_server(name, name[0], 0);
      (*member.mutable_tags())[dev_tag] = "1";
      (*member.mutable_tags())["bootstrap"] = "1";
      known_.take(event(messages::MemberEvent::JOINED, {member}));
    }
  }

  peer_status fresh(const std::string& name) const {
    return {known_.by_id().at("id-" + name), messages::RaftStatus()};
  }

  // The first of `names` leads.
  peer_status cluster(std::uint64_t id, std::uint64_t claim,
                      const std::vector<std::string>& names) const {
    messages::RaftStatus raft;
    raft.set_cluster_id(id);
    raft.mutable_state()->set_claim(claim);
    raft.set_is_leader(true);
    raft.set_leader_id("id-" + names.front());
    for (const auto& name : names)
      raft.mutable_configuration()->add_servers()->set_id("id-" + name);
    return {fresh(names.front()).server, raft};
  }

  bool yields(const peer_status& own, const peer_status& other, bool lost_quorum = false) const {
    return own.raft && leader_to_yield_to(known_, *own.raft, lost_quorum, {other}) != nullptr;
  }

  server_list known_ = list_of({some_server("regular", 9)});
};

TEST_F(dev_clusters, the_first_new_server_elects_itself_unless_another_leads) {
  EXPECT_TRUE(may_elect_itself("id-a", {fresh("b")}));
  EXPECT_FALSE(may_elect_itself("id-b", {fresh("a")}));
  EXPECT_FALSE(may_elect_itself("id-a", {cluster(1, 100, {"b"})}));
  EXPECT_TRUE(may_elect_itself("id-z", {fresh("regular")}));
  EXPECT_TRUE(may_elect_itself("id-b", {{fresh("a").server, std::nullopt}}));
}

TEST_F(dev_clusters, only_the_younger_of_two_yields) {
  const auto older = cluster(2, 100, {"a"});
  for (const auto& younger : {cluster(1, 200, {"b", "c"}), cluster(3, 100, {"b"})}) {
    EXPECT_TRUE(yields(younger, older));
    EXPECT_FALSE(yields(older, younger));
  }
  const auto of_unknown_age = cluster(1, 1, {"b"});
  EXPECT_FALSE(yields(older, of_unknown_age));
  EXPECT_FALSE(yields(of_unknown_age, older));
}

TEST_F(dev_clusters, a_lost_quorum_yields_to_any_other_leader) {
  const auto own = cluster(1, 100, {"a", "b"});
  EXPECT_TRUE(yields(own, cluster(2, 200, {"c"}), true));
  EXPECT_FALSE(yields(own, cluster(1, 100, {"b", "a"}), true));
  EXPECT_FALSE(yields(own, fresh("c"), true));
}

TEST_F(dev_clusters, a_cluster_with_a_regular_or_unknown_server_never_yields) {
  const auto oldest = cluster(1, 100, {"a"});
  EXPECT_FALSE(yields(cluster(2, 200, {"b", "regular"}), oldest, true));
  EXPECT_FALSE(yields(cluster(2, 200, {"b", "unknown"}), oldest, true));
  EXPECT_TRUE(yields(oldest, cluster(2, 200, {"b", "regular"})));
  EXPECT_FALSE(yields(oldest, cluster(2, 200, {"b", "unknown"})));
}

}  // namespace
}  // namespace troupe::actors::servers
