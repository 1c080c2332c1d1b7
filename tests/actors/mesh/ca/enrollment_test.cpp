#include "actors/mesh/ca/enrollment.hpp"

#include <algorithm>

#include <gtest/gtest.h>

#include "actors/authorization/node_certificate.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/parts.hpp"

namespace troupe::actors::reads::enrollment_cases {
namespace {

namespace m = messages;
namespace certificates = m::certificates;

constexpr std::int64_t now_s = 1'795'360'562;

class enrollment_test : public ::testing::Test {
 protected:
  enrollment_test() {
    asked.set_node("n1");
    asked.set_now_ns(now_s * certificates::ns_a_second);
    asked.mutable_terms()->set_datacenter("dc1");
    asked.mutable_terms()->set_domain("consul");
  }
  std::string token(const std::string& datacenter, bool for_servers, std::int64_t ends_in_s) const {
    certificates::join_token said;
    said.id = "t1";
    said.datacenter = datacenter;
    said.for_servers = for_servers;
    said.ends_unix_s = now_s + ends_in_s;
    return *certificates::sign_join_token(root.root(), said);
  }
  m::result<admission> outcome() const {
    return admit(asked, {*certificates::public_key(root.root())});
  }
  std::string refusal() const {
    const auto got = outcome();
    return got ? "none" : got.error().detail;
  }

  void present(const std::string& node, const std::vector<std::string>& urns) {
    *asked.mutable_proven_names() = {urns.begin(), urns.end()};
    asked.add_proven_names("spiffe://t.consul/agent/client/dc/dc1/id/" + node);
    asked.add_proven_names("client.dc1.consul");
  }

  const m::CaRootSet root = *certificates::make_root(certificates::random_root_options(now_s));
  m::EnrollRequest asked;
};

TEST_F(enrollment_test, whoever_shows_nothing_gets_nothing_unless_everybody_does) {
  EXPECT_NE(refusal().find("neither a certificate nor a token"), std::string::npos);
  asked.mutable_terms()->set_anybody(true);
  ASSERT_TRUE(outcome());
  EXPECT_FALSE(outcome()->knows_the_datacenter);
  asked.set_server(true);
  EXPECT_FALSE(outcome());
}

TEST_F(enrollment_test, a_certificate_renews_itself_and_makes_no_server_of_a_client) {
  asked.add_proven_names("client.dc1.consul");
  EXPECT_TRUE(outcome());
  asked.set_server(true);
  EXPECT_FALSE(outcome());
  asked.add_proven_names("server.dc2.consul");
  EXPECT_FALSE(outcome());
  asked.add_proven_names("server.dc1.consul");
  EXPECT_TRUE(outcome());
}

TEST_F(enrollment_test, a_token_is_for_one_datacenter_and_time_and_for_servers_if_it_says_so) {
  asked.set_intro_token(token("dc1", false, 60));
  ASSERT_TRUE(outcome());
  EXPECT_TRUE(outcome()->knows_the_datacenter);
  EXPECT_EQ(outcome()->use->token_id(), "t1");
  asked.set_server(true);
  EXPECT_EQ(refusal(),
            "the join token is not valid for servers: create a new one with `troupe secure token "
            "-server`");
  asked.set_intro_token(token("dc1", true, 60));
  EXPECT_EQ(refusal(), "none");
  asked.set_intro_token(token("dc2", true, 60));
  EXPECT_EQ(refusal(), "the token is for the datacenter dc2");
  asked.set_intro_token(token("dc1", true, -1));
  EXPECT_NE(refusal().find("the join token has expired"), std::string::npos);
}

TEST_F(enrollment_test, only_a_federation_token_of_this_primary_yields_an_intermediate) {
  asked.set_server(true);
  asked.set_federates(true);
  asked.set_intro_token(token("dc1", true, 60));
  EXPECT_EQ(refusal(), "the token is not a federation token");
  auto said = *certificates::read_join_token(token("dc2", true, 60));
  said.federation = certificates::federation_grant{"dc1", "accessor", false};
  asked.set_intro_token(*certificates::sign_join_token(root.root(), said));
  EXPECT_NE(refusal().find("WAN gossip pool"), std::string::npos);
  asked.mutable_terms()->mutable_federation();
  ASSERT_TRUE(outcome());
  EXPECT_EQ(outcome()->federation.value().replication_accessor_id, "accessor");
  EXPECT_FALSE(outcome()->federation.value().creates_datacenter);
  asked.set_federates(false);
  EXPECT_EQ(refusal(), "a federation token cannot be used to obtain a node certificate");
  asked.set_federates(true);
  asked.mutable_terms()->set_datacenter("dc2");
  EXPECT_EQ(refusal(), "the token is for the datacenter dc1");
}

TEST_F(enrollment_test, renewal_keeps_the_identity_and_sends_no_configuration) {
  m::NodeCertificate identity;
  identity.set_node("n1");
  identity.set_verified(true);
  identity.set_limited(true);
  identity.set_enrolled_at_ns(7);
  for (const auto* service : {"*", "a,b", "web"})
    identity.add_services(service);
  present("n1", identity_urns(identity));
  ASSERT_TRUE(outcome());
  EXPECT_EQ(outcome()->identity.DebugString(), identity.DebugString());
  EXPECT_FALSE(outcome()->knows_the_datacenter);
  EXPECT_TRUE(admit(asked, {}, 6));
  EXPECT_FALSE(admit(asked, {}, 7)) << "revoked since it enrolled";
  asked.set_node("dbhost");
  EXPECT_NE(refusal().find("cannot be renewed for"), std::string::npos);
}

TEST_F(enrollment_test, a_certificate_is_no_substitute_for_a_valid_intro_token) {
  present("n1", {});
  asked.set_intro_token("x");
  EXPECT_FALSE(outcome());
}

TEST_F(enrollment_test, a_certificate_of_0_10_counts_unless_auto_encrypt_may_have_issued_it) {
  present("n1", {});
  EXPECT_TRUE(outcome()->identity.any_service());
  asked.mutable_terms()->set_anybody(true);
  EXPECT_FALSE(outcome()->identity.verified());
  asked.mutable_terms()->set_acl_verified(true);
  EXPECT_TRUE(outcome()->identity.verified());
  EXPECT_FALSE(outcome()->identity.any_service());
  asked.mutable_terms()->set_acl_denial("Permission denied");
  EXPECT_FALSE(outcome());
}

TEST(node_certificate, is_not_taken_from_other_kinds_of_names) {
  const certificate_scope scope{"dc1", "consul"};
  for (const auto* name : {"client.dc1.consul", "*.client.dc1.consul", "n1.client.dc2.consul",
                           "spiffe://t.consul/agent/client/dc/dc2/id/n1",
                           "spiffe://t.consul/ns/default/dc/dc1/svc/x/agent/client/dc/dc1/id/n1"})
    EXPECT_FALSE(node_certificate_of({name}, scope)) << name;
  EXPECT_EQ(node_certificate_of({"n1.client.DC1.consul"}, scope).value().node(), "n1");
}

TEST_F(enrollment_test, nobody_gets_a_name_by_which_somebody_else_is_known) {
  const auto own = names_of(asked);
  ASSERT_TRUE(own);
  for (const auto* name : {"client.dc1.consul", "localhost", "n1.client.dc1.consul"})
    EXPECT_NE(std::find(own->begin(), own->end(), name), own->end()) << name;
  for (const auto* name :
       {"server.dc1.consul", "*.dc1.consul", "Server.DC1.consul..", "consul", "",
        "urn:troupe:services:*", "spiffe://t.consul/agent/client/dc/dc1/id/db"}) {
    asked.clear_names();
    asked.add_names(name);
    EXPECT_FALSE(names_of(asked)) << name;
  }
  asked.clear_names();
  asked.add_names("app.example");
  EXPECT_TRUE(names_of(asked));
  asked.set_node("a b*");
  const auto of_odd_node = names_of(asked);
  for (const auto& name : *of_odd_node)
    EXPECT_EQ(name.find('*'), std::string::npos);
}

}  // namespace
}  // namespace troupe::actors::reads::enrollment_cases
