#include "messages/acl/explanation.hpp"

#include <gtest/gtest.h>

namespace troupe::messages::acl {
namespace {

permissions of(const std::string& rules) {
  permissions made;
  made.add({"web", *parse_rules(rules)});
  return made;
}

TEST(acl_explanation, names_the_rule_that_decides_and_the_one_that_would_allow_it) {
  const auto may = of(R"(key_prefix "" { policy = "write" } key_prefix "app/" { policy = "read" }
                         key "app/x" { policy = "deny" } operator = "read")");
  const auto prefix = explain(may, resource::key, "app/db", access::write);
  EXPECT_FALSE(prefix.allowed);
  EXPECT_EQ(prefix.rule, R"(key_prefix "app/" { policy = "read" })");
  EXPECT_EQ(prefix.policy, "web");
  EXPECT_EQ(prefix.to_add, R"(key "app/db" { policy = "write" })");
  EXPECT_EQ(explain(may, resource::key, "app/x", access::read).rule,
            R"(key "app/x" { policy = "deny" })");
  EXPECT_EQ(explain(may, resource::operator_, "", access::write).to_add, R"(operator = "write")");
  EXPECT_EQ(to_text(explain(may, resource::node, "a", access::read)),
            R"(no rule matches, so the default policy applies; to allow it, add: )"
            R"(node "a" { policy = "read" })");
}

TEST(acl_explanation, offers_an_intentions_rule_that_keeps_the_service_permission) {
  const auto may = of(R"(service_prefix "" { policy = "write" }
                         service "db" { policy = "read" intentions = "deny" })");
  const auto implied = explain(may, resource::intention, "web", access::write);
  EXPECT_EQ(implied.rule, R"(service_prefix "" { policy = "write" })");
  EXPECT_EQ(implied.to_add, R"(service "web" { policy = "write" intentions = "write" })");
  EXPECT_EQ(explain(may, resource::intention, "db", access::read).rule,
            R"(service "db" { intentions = "deny" })");
}

TEST(acl_explanation, names_the_operator_rule_that_mesh_and_peering_fall_back_to) {
  const auto may = of(R"(operator = "read" peering = "deny")");
  const auto mesh = explain(may, resource::mesh, "", access::write);
  EXPECT_EQ(mesh.rule, R"(operator = "read")");
  EXPECT_EQ(mesh.to_add, R"(mesh = "write")");
  EXPECT_EQ(explain(may, resource::peering, "", access::read).rule, R"(peering = "deny")");
}

// But for a rule that denies the very same thing, which goes before.
TEST(acl_explanation, what_is_to_be_added_allows_it) {
  const std::string rules = R"(key_prefix "app/" { policy = "read" })";
  const std::pair<resource, std::string> all[] = {
      {resource::key, "a\"b\n"}, {resource::service, "web"}, {resource::event, "deploy"},
      {resource::acl, ""},       {resource::operator_, ""},  {resource::keyring, ""},
      {resource::mesh, ""},      {resource::session, "n1"}};
  for (const auto& [what, name] : all) {
    const auto why = explain(of(rules), what, name, access::write);
    ASSERT_FALSE(why.allowed);
    EXPECT_TRUE(of(rules + "\n" + why.to_add).allow(what, name, access::write)) << why.to_add;
  }
}

TEST(acl_explanation, everything_is_allowed_and_told_while_it_is_tried_out) {
  auto may = of(R"(key_prefix "app/" { policy = "read" })");
  std::string told;
  may.only_tell([&](resource what, std::string_view name, access wanted) {
    told.append(name_of(what)).append(name).append(name_of(wanted)).append(" ");
  });
  EXPECT_TRUE(may.allow(resource::key, "app/a", access::read));
  EXPECT_TRUE(may.allow(resource::key, "app/a", access::write));
  EXPECT_TRUE(may.allow_under(resource::key, "", access::write));
  EXPECT_FALSE(may.allow(resource::acl, "", access::read));
  EXPECT_FALSE(may.allow(resource::acl, "", access::write));
  EXPECT_EQ(told, "keyapp/awrite keywrite ");
}

}  // namespace
}  // namespace troupe::messages::acl
