#include "messages/auth/selectors.hpp"

#include <gtest/gtest.h>

namespace troupe::messages::auth::selectors_test {
namespace {

bool holds(std::string_view assertion, const std::string& node, const std::string& claim) {
  AclIdentity identity;
  (*identity.mutable_value())["node"] = claim;
  return assertion_holds(assertion, node, identity);
}

TEST(claim_assertions, take_the_node_name_as_given_or_in_lowercase) {
  constexpr std::string_view same = R"(value.node == "${node}")";
  EXPECT_TRUE(holds(same, "Web-1.example", "web-1.example"));
  EXPECT_TRUE(holds(same, "Web", "Web"));
  EXPECT_FALSE(holds(same, "db", "web"));
}

TEST(claim_assertions, take_no_syntax_from_a_node_name) {
  EXPECT_FALSE(holds(R"(value.node == "${node}")", R"(db" or value.node != "db)", "web"));
  EXPECT_FALSE(holds(R"(value.node == "${node}")", R"(\x77eb)", "web"));
  EXPECT_FALSE(holds("value.node == `${node}`", "db` or value.node != `db", "web"));
  EXPECT_FALSE(holds("value.node == ${node}", "db or value.node != db", "web"));
  EXPECT_FALSE(holds(R"(value.node matches "${node}")", "db|web", "web"));
  EXPECT_TRUE(holds("value.node == web", "any name", "web"));
}

}  // namespace
}  // namespace troupe::messages::auth::selectors_test
