#include "messages/acl/permissions.hpp"

#include <algorithm>
#include <random>

#include <gtest/gtest.h>

#include "messages/acl/built_in.hpp"

namespace troupe::messages::acl {
namespace {

std::vector<rule> rules(const std::string& text) {
  auto parsed = parse_rules(text);
  EXPECT_TRUE(parsed) << (parsed ? "" : parsed.error().detail);
  return parsed ? *std::move(parsed) : std::vector<rule>();
}

permissions with(const std::vector<std::string>& policies, bool allowed_otherwise = false) {
  permissions made(allowed_otherwise);
  for (std::size_t i = 0; i < policies.size(); ++i)
    made.add({"p" + std::to_string(i), rules(policies[i])});
  return made;
}

TEST(acl_rules, are_the_same_in_hcl_and_json) {
  const auto hcl = rules(R"(key "a" { policy = "read" } key_prefix "b/" { policy = "list" }
                            operator = "write" service "web" { policy = "write" intentions = "deny" })");
  const auto json =
      rules(R"({"key": {"a": {"policy": "read"}}, "key_prefix": {"b/": {"policy": "list"}},
                              "operator": "write", "service": [{"web": [{"policy": "write", "intentions": "deny"}]}]})");
  ASSERT_EQ(hcl.size(), 5U);
  ASSERT_EQ(json.size(), 5U);
  for (std::size_t i = 0; i < hcl.size(); ++i) {
    EXPECT_EQ(hcl[i].of, json[i].of);
    EXPECT_EQ(hcl[i].name, json[i].name);
    EXPECT_EQ(hcl[i].for_prefix, json[i].for_prefix);
    EXPECT_EQ(hcl[i].allowed, json[i].allowed);
  }
}

TEST(permissions, take_intentions_from_the_most_specific_service_rule) {
  const auto may = with({R"(service_prefix "" { policy = "read" intentions = "write" }
                            service "web" { policy = "write" } service "db" { policy = "deny" }
                            service_prefix "x" { policy = "write" intentions = "deny" }
                            identity "web" { policy = "write" intentions = "write" })"});
  EXPECT_TRUE(may.allow(resource::intention, "api", access::write));
  EXPECT_TRUE(may.allow(resource::intention, "web", access::read));
  EXPECT_FALSE(may.allow(resource::intention, "web", access::write));
  EXPECT_FALSE(may.allow(resource::intention, "db", access::read));
  EXPECT_FALSE(may.allow(resource::intention, "xy", access::read));
  EXPECT_FALSE(with({R"(service "web" { policy = "write" })"}, true)
                   .allow(resource::intention, "web", access::write));
}

TEST(permissions, prefer_a_stated_intentions_level_to_that_implied_by_another_policy) {
  const std::string denied = R"(service "web" { policy = "deny" })";
  const std::string stated = R"(service "web" { policy = "read" intentions = "write" })";
  const std::string forbidden = R"(service "web" { policy = "read" intentions = "deny" })";
  EXPECT_TRUE(with({denied, stated}).allow(resource::intention, "web", access::write));
  EXPECT_TRUE(with({stated, denied}).allow(resource::intention, "web", access::write));
  EXPECT_FALSE(with({stated, forbidden}).allow(resource::intention, "web", access::read));
  EXPECT_FALSE(with({denied, R"(service "web" { policy = "write" })"})
                   .allow(resource::intention, "web", access::read));
}

TEST(permissions, need_any_destination_to_read_the_wildcard_and_all_to_write_it) {
  const std::string all = R"(service_prefix "" { policy = "read" intentions = "write" })";
  const std::string one = R"(service "web" { policy = "write" })";
  const auto reads = [](const permissions& may) {
    return may.allow(resource::intention, "*", access::read);
  };
  const auto writes = [](const permissions& may) {
    return may.allow(resource::intention, "*", access::write);
  };
  EXPECT_TRUE(reads(with({one})));
  EXPECT_FALSE(reads(with({})));
  EXPECT_FALSE(reads(with({R"(service_prefix "" { policy = "deny" })"}, true)));
  EXPECT_FALSE(reads(with({R"(service "web" { policy = "write" intentions = "deny" })"})));
  EXPECT_TRUE(writes(with({all})));
  EXPECT_TRUE(writes(with({}, true)));
  EXPECT_FALSE(writes(with({all, one})));
  EXPECT_FALSE(writes(with({one}, true)));
  EXPECT_FALSE(writes(with({R"(service "*" { policy = "write" intentions = "write" })"})));
}

TEST(permissions, prefer_the_name_and_then_the_longest_prefix) {
  const auto may = with({R"(key_prefix "" { policy = "read" } key_prefix "app/" { policy = "write" }
                            key_prefix "app/secret/" { policy = "deny" }
                            key "app/secret/mine" { policy = "write" })"});
  EXPECT_TRUE(may.allow(resource::key, "other", access::read));
  EXPECT_FALSE(may.allow(resource::key, "other", access::write));
  EXPECT_TRUE(may.allow(resource::key, "app/x", access::write));
  EXPECT_FALSE(may.allow(resource::key, "app/secret/x", access::read));
  EXPECT_TRUE(may.allow(resource::key, "app/secret/mine", access::write));
  EXPECT_FALSE(may.allow(resource::node, "other", access::read));
}

TEST(permissions, of_several_policies_let_the_strictest_rule_count_for_the_same_thing) {
  const std::string write = R"(key "a" { policy = "write" })";
  const std::string read = R"(key "a" { policy = "read" })";
  const std::string deny = R"(key "a" { policy = "deny" })";
  for (const auto& order : {std::vector{write, read, deny}, std::vector{deny, read, write}}) {
    EXPECT_FALSE(with(order).allow(resource::key, "a", access::read));
    EXPECT_EQ(*with(order).why(resource::key, "a").policy, order[0] == deny ? "p0" : "p2");
  }
  EXPECT_TRUE(with({read, write}).allow(resource::key, "a", access::write));
}

TEST(permissions, to_write_a_folder_are_those_for_all_that_may_be_in_it) {
  const auto may =
      with({R"(key_prefix "a/" { policy = "write" } key "a/b/c" { policy = "read" })"});
  EXPECT_FALSE(may.allow_under(resource::key, "a/", access::write));
  EXPECT_TRUE(may.allow_under(resource::key, "a/x/", access::write));
  EXPECT_FALSE(may.allow_under(resource::key, "", access::write));
}

TEST(permissions, without_a_rule_are_the_default_but_for_access_control_itself) {
  EXPECT_TRUE(with({}, true).allow(resource::operator_, "", access::write));
  EXPECT_FALSE(with({}, true).allow(resource::acl, "", access::read));
  EXPECT_TRUE(with({management_policy().rules()}).allow(resource::acl, "", access::write));
  EXPECT_TRUE(with({reading_policy().rules()}).allow(resource::acl, "", access::read));
  EXPECT_FALSE(with({reading_policy().rules()}).allow(resource::acl, "", access::write));
  EXPECT_TRUE(permissions::all().allow(resource::acl, "", access::write));
}

TEST(permissions, of_templates_are_those_of_the_name_in_them) {
  const auto may = with({rules_of(*find_template("builtin/service"), "web")});
  EXPECT_TRUE(may.allow(resource::service, "web-sidecar-proxy", access::write));
  EXPECT_FALSE(may.allow(resource::service, "web2", access::write));
  EXPECT_TRUE(may.allow(resource::node, "any", access::read));
  for (const auto& each : templates())
    EXPECT_FALSE(rules(rules_of(each, "x")).empty()) << each.name;
}

// The rule that decides, found by looking at all of them.
bool allows(const std::vector<rule>& all, std::string_view name, access wanted) {
  const rule* best = nullptr;
  const auto weight = [](const rule& one) {
    return one.for_prefix ? one.name.size() : std::string::npos;
  };
  const auto strictness = [](access level) {
    return level == access::deny ? 9 : static_cast<int>(level);
  };
  for (const auto& each : all) {
    if (each.for_prefix ? !name.starts_with(each.name) : name != each.name)
      continue;
    if (best == nullptr || weight(each) > weight(*best) ||
        (weight(each) == weight(*best) && strictness(each.allowed) > strictness(best->allowed)))
      best = &each;
  }
  return best != nullptr && best->allowed != access::deny && best->allowed >= wanted;
}

TEST(permissions, agree_with_a_look_at_every_rule) {
  std::mt19937 random(5);
  const auto any_name = [&] {
    std::string name;
    for (auto left = random() % 5; left > 0; --left)
      name += "ab/"[random() % 3];
    return name;
  };
  for (int round = 0; round < 300; ++round) {
    std::vector<rule> all;
    for (int i = 0; i < 8; ++i)
      all.push_back(
          {resource::key, any_name(), random() % 2 == 0, static_cast<access>(random() % 4)});
    permissions may;
    may.add({"p", all});
    for (int i = 0; i < 30; ++i) {
      const auto name = any_name();
      const auto wanted = static_cast<access>(1 + random() % 3);
      ASSERT_EQ(may.allow(resource::key, name, wanted), allows(all, name, wanted)) << name;
      if (may.allow_under(resource::key, name, wanted)) {
        ASSERT_TRUE(allows(all, name + any_name(), wanted)) << name;
      }
    }
  }
}

}  // namespace
}  // namespace troupe::messages::acl
