#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/acl/built_in.hpp"
#include "messages/acl/rules.hpp"

namespace troupe::messages::acl::rule_parser_cases {
namespace {

using ::testing::HasSubstr;
using rule_set = std::set<std::string>;

constexpr const char* read_all = R"(key_prefix "" { policy = "read" })";
constexpr const char* deny_s = R"(key_prefix "S/" { policy = "deny" })";

rule_set as_set(const std::vector<rule>& all) {
  rule_set found;
  for (const auto& each : all)
    found.insert(to_text(each));
  return found;
}

TEST(acl_rule_parser, reads_every_spelling_the_same_when_written_and_when_stored) {
  for (const auto* text :
       {R"(key_prefix "" { policy = "read" } Key_Prefix "S/" { Policy = "DENY" })",
        R"(key_prefix { "" { policy = "read" } "S/" = { policy = "deny" policy = "Deny" } })",
        R"({"key_prefix":{"S/":{"policy":"deny"}},"key_prefix":{"":{"policy":"read"}}})",
        R"({"KEY_PREFIX":[{"S/":[{"policy":"deny"}]},{"":{"policy":"read"}}],"acl":""})",
        R"({"key_prefix":{"S/":{"policy":"deny"},"":{"policy":"read"}},"acl":null,"node":{}})"}) {
    const auto parsed = parse_rules(text);
    ASSERT_TRUE(parsed) << text << parsed.error().detail;
    EXPECT_EQ(as_set(*parsed), (rule_set{read_all, deny_s})) << text;
    EXPECT_EQ(as_set(parse_stored_rules(text).rules), as_set(*parsed)) << text;
  }
}

TEST(acl_rule_parser, has_no_warning_for_ordinary_policies) {
  for (const auto& text :
       {management_policy().rules(), std::string(), std::string(read_all) + deny_s,
        std::string(R"(identity_prefix "" { policy = "read" intentions = "deny" })")}) {
    EXPECT_TRUE(parse_rules(text)) << text;
    EXPECT_THAT(parse_stored_rules(text).warnings, ::testing::IsEmpty());
  }
}

TEST(acl_rule_parser, refuses_with_position_and_suggestion) {
  const std::pair<const char*, const char*> cases[] = {
      {"zonk {", "object expected closing RBRACE got: EOF"},
      {R"(zonk = "read")", R"(Unknown resource "zonk"; expected one of: acl, agent,)"},
      {"\n  key_prefx \"a\" {}",
       R"(At 2:3: Unknown resource "key_prefx"; did you mean "key_prefix"?)"},
      {"{\"acl\": \"read\",\r\n \"nodes\": {}}", R"(At 2:2: Unknown resource "nodes")"},
      {R"(acl_prefix "" { policy = "deny" })", R"(Unknown resource "acl_prefix")"},
      {R"(namespace "a" { acl = "read" })", "Consul Enterprise"},
      {R"(key "a" { polcy = "deny" })",
       R"(At 1:11: Unknown key field "polcy"; did you mean "policy"?)"},
      {R"(node "a" { policy = "read" intentions = "deny" })", "Unknown node field"},
      {R"(key "a" { policy = "zonk" })", R"(At 1:11: Invalid key policy: "zonk")"},
      {R"(node "a" { policy = "list" })", R"(Invalid node policy: "list")"},
      {R"(key "a" { })", R"(At 1:5: The key rule for "a" needs a policy)"},
      {R"(operator = "all")", R"(Invalid operator policy: "all")"},
      {R"(operator { policy = "deny" })", "Invalid operator policy: expected a string"},
      {R"(service "a" { policy = "read" intentions = "x" })",
       R"(Invalid service intentions policy: "x")"},
      {R"(key = "deny")", R"(as in key "NAME" { policy = "deny" })"},
      {R"(key_prefix { policy = "deny" })", R"(as in key_prefix "NAME" { policy = "deny" })"},
      {R"({"key": ["a"]})", "At 1:10: Invalid key rule"},
      {R"({"key": {"a": []}})", "Invalid key rule"},
      {R"(acl = "deny" ACL = "write")", R"(At 1:14: "ACL" is already set)"},
      {"# x\racl = \"deny\"\r", "At 1:1: a comment ends in a bare carriage return"}};
  for (const auto& [text, error] : cases) {
    const auto parsed = parse_rules(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().detail, HasSubstr(error));
    EXPECT_THAT(parse_stored_rules(text).warnings, ::testing::Contains(HasSubstr(error)));
  }
}

TEST(acl_rule_parser, keeps_stored_grants_and_enforces_dropped_denials) {
  const std::pair<std::string, rule_set> cases[] = {
      {R"(zonk = "read" key = "deny" Node "a" { policy = 1 })", {read_all}},
      {R"(namespace "a" { acl = "write" })", {read_all}},
      {R"(Key_Prefix "S/" { policy = "deny" })", {read_all, deny_s}},
      {R"(key_prefix "S/" { policy = "deny" note = "x" })", {read_all, deny_s}},
      {R"(key_prefix "S/" { Policy = "deny" policy = "read" })", {read_all, deny_s}},
      {R"(key_prefix = [{ "S/" { policy = "deny" } }])", {read_all, deny_s}},
      {R"(acl = "write" acl = "read" ACL = "write")", {read_all, R"(acl = "read")"}},
      {R"(acl = "write" acl = "")", {read_all}},
      {std::string("# x\racl = \"write\"\r") + deny_s, {read_all, deny_s}},
      {"# x\rnot a rule!", {read_all}}};
  for (const auto& [text, expected] : cases) {
    const auto stored = parse_stored_rules(read_all + text);
    EXPECT_EQ(as_set(stored.rules), expected) << text;
    EXPECT_FALSE(stored.warnings.empty()) << text;
  }
}

TEST(acl_rule_parser, bounds_warnings_without_losing_rules) {
  std::string text;
  for (int i = 0; i < 100; ++i)
    text += std::string(1000, 'x') + " = 1\n";
  const auto stored = parse_stored_rules(text + deny_s);
  EXPECT_EQ(as_set(stored.rules), rule_set{deny_s});
  ASSERT_EQ(stored.warnings.size(), 16U);
  EXPECT_LT(stored.warnings.front().size(), 400U);
}

}  // namespace
}  // namespace troupe::messages::acl::rule_parser_cases
