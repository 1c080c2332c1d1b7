#include "messages/acl/built_in.hpp"
#include "storage/acl/read_acl.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::acl_cases {
namespace {

namespace acl = m::acl;

m::Command policy(const std::string& id, const std::string& name, const std::string& rules,
                  bool create = true) {
  m::Command command;
  auto& set = *command.mutable_acl()->mutable_policy_set();
  set.set_create(create);
  set.mutable_policy()->set_id(id);
  set.mutable_policy()->set_name(name);
  set.mutable_policy()->set_rules(rules);
  return command;
}

m::Command token(const std::string& accessor, const std::vector<std::string>& policies,
                 bool create = true) {
  m::Command command;
  auto& set = *command.mutable_acl()->mutable_token_set();
  set.set_create(create);
  set.mutable_token()->set_accessor_id(accessor);
  if (create)
    set.mutable_token()->set_secret_id("secret of " + accessor);
  for (const auto& name : policies)
    set.mutable_token()->add_policies()->set_name(name);
  return command;
}

m::Command bootstrap(const std::string& secret, std::uint64_t reset_index = 0) {
  m::Command command;
  auto& first = *command.mutable_acl()->mutable_bootstrap();
  first.set_reset_index(reset_index);
  first.mutable_token()->set_accessor_id("accessor of " + secret);
  first.mutable_token()->set_secret_id(secret);
  return command;
}

class acl_test : public ::testing::Test {
 protected:
  m::CommandResult run(const m::Command& command) { return store.run(command).result; }
  std::string refusal(const m::Command& command) { return run(command).error(); }
  m::AclRights rights(const std::string& secret, const std::string& datacenter = "dc1") {
    m::AclRights found;
    read_acl_rights(store.read(), secret, datacenter, found);
    return found;
  }

  temporary_directory directory;
  replica store{directory.path()};
};

TEST_F(acl_test, the_first_token_is_made_once_and_again_by_the_index_that_a_refusal_names) {
  EXPECT_FALSE(rights("a").bootstrapped());
  const auto first = run(bootstrap("a"));
  EXPECT_EQ(first.acl().token().policies(0).name(), "global-management");
  EXPECT_TRUE(rights("a").known());
  const auto index = std::to_string(first.index());
  EXPECT_EQ(refusal(bootstrap("b")),
            "Permission denied: ACL bootstrap no longer allowed (reset index: " + index + ")");
  EXPECT_EQ(refusal(bootstrap("b", first.index())), "");
  EXPECT_TRUE(rights("b").known());
}

TEST_F(acl_test, links_follow_what_they_lead_to) {
  EXPECT_EQ(refusal(token("t", {"reader"})), "No such ACL policy with name \"reader\"");
  run(policy("1", "reader", "key_prefix \"\" { policy = \"read\" }"));
  const auto made = run(token("t", {"reader", "reader"}));
  ASSERT_EQ(made.acl().token().policies_size(), 1);
  EXPECT_EQ(rights("secret of t").sources(0).policy(), "reader");
  run(policy("1", "viewer", "operator = \"read\"", false));
  EXPECT_EQ(rights("secret of t").sources(0).policy(), "viewer");
  EXPECT_EQ(rights("secret of t").sources(0).rules(), "operator = \"read\"");
  EXPECT_EQ(refusal(policy("2", "Viewer", "")),
            "Invalid Policy: A Policy with Name \"Viewer\" already exists");
  m::Command gone;
  gone.mutable_acl()->set_policy_delete("1");
  EXPECT_TRUE(store.run(gone).wakes(topics::acl));
  EXPECT_EQ(rights("secret of t").sources_size(), 0);
  EXPECT_TRUE(run(gone).acl().missing());
}

TEST_F(acl_test, a_token_keeps_what_makes_it_that_token) {
  run(policy("1", "reader", ""));
  run(token("t", {}));
  EXPECT_EQ(refusal(token("t", {})), "Invalid Token: AccessorID is already in use");
  auto change = token("t", {"reader"}, false);
  EXPECT_EQ(run(change).acl().token().secret_id(), "secret of t");
  change.mutable_acl()->mutable_token_set()->mutable_token()->set_secret_id("another");
  EXPECT_EQ(refusal(change), "Changing a token's SecretID is not permitted");
  EXPECT_EQ(refusal(token("x", {}, false)), "Cannot find token \"x\"");
  m::Command clone = token("copy", {});
  clone.mutable_acl()->mutable_token_set()->set_clone_of("t");
  EXPECT_EQ(run(clone).acl().token().policies(0).name(), "reader");
  clone.mutable_acl()->mutable_token_set()->mutable_token()->set_accessor_id("other");
  clone.mutable_acl()->mutable_token_set()->mutable_token()->set_secret_id("s");
  clone.mutable_acl()->mutable_token_set()->set_clone_of("nobody");
  EXPECT_TRUE(run(clone).acl().missing());
}

TEST_F(acl_test, what_counts_elsewhere_gives_nothing_here) {
  auto limited = policy("1", "far", "operator = \"write\"");
  limited.mutable_acl()->mutable_policy_set()->mutable_policy()->add_datacenters("DC2");
  run(limited);
  auto both = token("t", {"far"});
  auto& set = *both.mutable_acl()->mutable_token_set()->mutable_token();
  set.add_node_identities()->set_node_name("n");
  set.mutable_node_identities(0)->set_datacenter("dc2");
  set.add_service_identities()->set_service_name("web");
  run(both);
  EXPECT_EQ(rights("secret of t").sources_size(), 1);
  EXPECT_EQ(rights("secret of t").sources(0).policy(), "builtin/service of web");
  EXPECT_EQ(rights("secret of t", "dc2").sources_size(), 3);
}

TEST_F(acl_test, tokens_whose_time_is_over_go_and_what_everybody_needs_stays) {
  auto brief = token("brief", {});
  brief.mutable_acl()->mutable_token_set()->mutable_token()->set_expiration_time(1000);
  run(brief);
  run(token("lasting", {}));
  m::Command later;
  later.mutable_acl()->set_expire_before_ns(999);
  run(later);
  EXPECT_TRUE(rights("secret of brief").known());
  later.mutable_acl()->set_expire_before_ns(1000);
  run(later);
  EXPECT_FALSE(rights("secret of brief").known());
  EXPECT_TRUE(rights("secret of lasting").known());
  m::Command anonymous;
  anonymous.mutable_acl()->set_token_delete(std::string(acl::anonymous_accessor));
  EXPECT_EQ(refusal(anonymous), "Delete operation not permitted on the anonymous token");
  run(policy(std::string(acl::management_policy_id), "global-management", "x = \"y\""));
  EXPECT_EQ(refusal(policy(std::string(acl::management_policy_id), "global-management", "")),
            "Invalid Policy: A Policy with ID \"" + std::string(acl::management_policy_id) +
                "\" already exists");
  EXPECT_EQ(refusal(policy(std::string(acl::management_policy_id), "global-management", "", false)),
            "Changing the Rules for the builtin global-management policy is not permitted");
}

TEST_F(acl_test, what_has_no_name_is_refused_whoever_leads) {
  const std::string why = "a policy, role or token is missing its name or ID";
  EXPECT_EQ(refusal(token("", {})), why);
  EXPECT_EQ(refusal(policy("p", "", "")), why);
  EXPECT_EQ(refusal(policy("", "p", "")), why);
  m::Command command;
  command.mutable_acl()->mutable_role_set()->set_create(true);
  EXPECT_EQ(refusal(command), why);
  command.mutable_acl()->mutable_auth_method_set()->set_create(true);
  EXPECT_EQ(refusal(command), why);
  command.mutable_acl()->mutable_binding_rule_set()->set_create(true);
  EXPECT_EQ(refusal(command), why);
  command.mutable_acl()->mutable_copied()->add_tokens()->set_accessor_id("a");
  EXPECT_EQ(refusal(command), why);
  command.mutable_acl()->mutable_bootstrap();
  EXPECT_EQ(refusal(command), why);
}

TEST_F(acl_test, an_auth_method_takes_its_rules_and_tokens_along) {
  m::Command method;
  auto& set = *method.mutable_acl()->mutable_auth_method_set();
  set.set_create(true);
  set.mutable_method()->set_name("ci");
  run(method);
  m::Command rule;
  auto& bound = *rule.mutable_acl()->mutable_binding_rule_set();
  bound.set_create(true);
  bound.mutable_rule()->set_id("r");
  bound.mutable_rule()->set_auth_method("nobody");
  EXPECT_EQ(refusal(rule), "cannot find auth method with name \"nobody\"");
  bound.mutable_rule()->set_auth_method("ci");
  run(rule);
  auto login = token("t", {});
  login.mutable_acl()->mutable_token_set()->mutable_token()->set_auth_method("ci");
  run(login);
  m::Command gone;
  gone.mutable_acl()->set_auth_method_delete("ci");
  run(gone);
  EXPECT_FALSE(rights("secret of t").known());
  m::AclBindingRules left;
  read_binding_rules(store.read(), {}, left);
  EXPECT_EQ(left.rules_size(), 0);
}

}  // namespace
}  // namespace troupe::storage::tests::acl_cases
