// What a server grants to requests that another agent sends as its own, whatever program sends
// them.
#include <string>

#include <gtest/gtest.h>

#include "actors/acl/state_access.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/router/agent_requests.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/writes.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::actors::agent_identity_cases {
namespace {

m::Propose registration(const std::string& node, const std::string& service) {
  m::Propose request;
  auto& change = *request.mutable_command()->mutable_register_();
  change.set_node(node);
  change.set_address("10.0.0.1");
  change.set_skip_node_update(true);
  change.mutable_service()->set_id(service);
  change.mutable_service()->set_service(service);
  return request;
}

tokens::local_rules deny_by_default() {
  tokens::local_rules rules;
  rules.datacenter = "dc1";
  rules.allows_otherwise = false;
  rules.unix_now_ns = [] { return 1; };
  return rules;
}

class agent_identity : public ::testing::Test {
 protected:
  agent_identity() {
    write(registration("dbhost", "db").command());
    agent.set_name("n2");
    agent.set_datacenter("dc1");
    agent.mutable_certificate()->set_node("n2");
    agent.mutable_certificate()->set_verified(true);
    agent.mutable_certificate()->set_any_service(true);
  }
  void write(const m::Command& command) {
    EXPECT_EQ(server.run(command).result.error(), "");
    acl.changed();
  }
  void allow_tokenless(bool allowed) {
    m::Command command;
    command.mutable_node_trust()->set_allow_tokenless_agents(allowed);
    write(command);
  }
  template <class Request>
  bool permits(Request request) {
    *request.mutable_context()->mutable_other_node() = agent;
    router::narrow_agent_identity(request, "dc1");
    const auto who = acl.find(request.context());
    return who && !router::refuse_forbidden(request, {**who, acl});
  }

  tests::temporary_directory directory;
  storage::tests::replica server{directory.path()};
  tokens::state_access acl{&server.machine().state(), deny_by_default()};
  m::OtherNode agent;
};

TEST_F(agent_identity, covers_the_own_catalog_rows_and_nothing_else_in_either_mode) {
  m::CaSign leaf;
  leaf.set_service("web");
  m::Propose entry;
  entry.mutable_command()->mutable_config_entry_delete()->set_kind("service-resolver");
  entry.mutable_command()->mutable_config_entry_delete()->set_name("web");
  m::Propose key;
  *key.mutable_command() = storage::tests::put("a", "1");
  for (const bool tokenless : {false, true}) {
    allow_tokenless(tokenless);
    agent.set_name("n2");
    EXPECT_TRUE(permits(registration("n2", "web")));
    EXPECT_FALSE(permits(registration("dbhost", "web")));
    EXPECT_FALSE(permits(leaf));
    EXPECT_FALSE(permits(entry));
    EXPECT_FALSE(permits(key));
    agent.set_name("dbhost");
    EXPECT_FALSE(permits(registration("dbhost", "web")));
  }
}

TEST_F(agent_identity, keeps_to_its_join_tokens_limit_in_either_mode) {
  auto& certificate = *agent.mutable_certificate();
  certificate.set_any_service(false);
  certificate.set_limited(true);
  certificate.add_services("web");
  for (const bool tokenless : {false, true}) {
    allow_tokenless(tokenless);
    EXPECT_TRUE(permits(registration("n2", "web")));
    auto other = registration("n2", "db");
    EXPECT_FALSE(permits(other));
    other.mutable_context()->set_token_only(true);
    EXPECT_FALSE(permits(other));
  }
}

TEST_F(agent_identity, ends_with_a_revocation_also_for_a_forwarded_request) {
  EXPECT_TRUE(permits(registration("n2", "web")));
  m::Command command;
  command.mutable_node_trust()->set_revoke("n2");
  command.mutable_node_trust()->set_now_ns(1);
  write(command);
  EXPECT_FALSE(permits(registration("n2", "web")));
}

TEST_F(agent_identity, adds_nothing_to_a_registrations_token) {
  auto request = registration("n2", "web");
  request.mutable_context()->set_token_only(true);
  EXPECT_FALSE(permits(request));
}

TEST_F(agent_identity, an_unrelated_acl_write_compiles_no_caller_again) {
  const auto before = *acl.find({});
  allow_tokenless(true);
  EXPECT_EQ(*acl.find({}), before);
}

TEST(primary_tokens, an_evicted_watcher_cannot_touch_a_newer_entry) {
  primary_tokens cache(1);
  int changes = 0;
  const auto subscription = cache.subscribe([&] { ++changes; });
  const auto first = cache.add("a", {});
  EXPECT_EQ(cache.add("a", {}), 0U);
  cache.add("b", {});
  EXPECT_EQ(changes, 1);
  EXPECT_FALSE(cache.find("a"));
  cache.add("a", {});
  EXPECT_FALSE(cache.holds(first));
  cache.remove(first);
  EXPECT_TRUE(cache.find("a"));
}

}  // namespace
}  // namespace troupe::actors::agent_identity_cases
