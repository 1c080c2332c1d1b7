#include "gateway/xds/resources/intention_rbac.hpp"

#include <array>
#include <random>
#include <string>
#include <tuple>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/authorization/spiffe_id.hpp"
#include "gateway/xds/resources/handshake_rules.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "tests/gateway/xds/rbac_evaluator.hpp"

namespace troupe::gateway::xds::rbac_model {
namespace {

const std::string domain = "11111111-2222-3333-4444-555555555555.consul";

std::string id_of(const std::string& service, const std::string& datacenter = "dc1") {
  return actors::format_service_spiffe_id(domain, datacenter, service);
}

m::ProxyConfig config_with(bool default_allow) {
  m::ProxyConfig config;
  config.set_trust_domain(domain);
  config.set_default_allow(default_allow);
  return config;
}

m::Intention& add_intention(m::ProxyConfig& config, const std::string& source,
                            const std::string& action) {
  auto& intention = *config.add_intentions();
  intention.set_source_name(source);
  intention.set_action(action);
  return intention;
}

v3::RBAC rules_of(const m::ProxyConfig& config, rbac_scope scope = rbac_scope::requests) {
  return intention_rbac(config, {"db", config.intentions(), config.peers()}, scope);
}

std::vector<string_matcher> handshake_of(const m::ProxyConfig& config) {
  resource_set out;
  return admitted_identities(config, {"db", config.intentions(), config.peers()}, out);
}

bool admits(const std::vector<string_matcher>& matchers, const std::string& identity) {
  return std::ranges::any_of(matchers, [&](const auto& each) { return matches(each, identity); });
}

class random_mesh {
 public:
  explicit random_mesh(unsigned seed) : random_(seed) {}

  std::string service() {
    return pick({"web", "Web", "WEB", "web2", "we", "w.b", "a/svc/web", "a+b", "a b", "b", "\u00e4",
                 "a-service-with-a-long-name-that-needs-several-patterns"});
  }

  m::ProxyConfig config() {
    auto config = config_with(one_in(2));
    for (auto count = random_() % 7; count > 0; --count) {
      auto& intention = add_intention(config, one_in(6) ? "*" : service(), {});
      if (one_in(8))
        intention.set_source_peer("east");
      if (one_in(6))
        require_token(*intention.mutable_jwt());
      if (!one_in(3)) {
        intention.set_action(pick({"allow", "deny"}));
        continue;
      }
      for (auto left = 1 + (random_() % (one_in(4) ? 40 : 4)); left > 0; --left)
        fill(*intention.add_permissions());
    }
    return config;
  }

  request request_of(const std::string& source) {
    request made{id_of(source, pick({"dc1", "dc2", "svc"})), path()};
    made.headers[":method"] = pick({"GET", "POST", "PUT"});
    if (!one_in(3))
      made.headers["x"] = value();
    for (const std::string provider : {"p", "q"}) {
      if (one_in(2)) {
        made.metadata[verified_key(provider) + "/alg/"] = "RS256";
        made.metadata[claims_key(provider) + "/role/"] = value();
      }
    }
    return made;
  }

 private:
  bool one_in(unsigned count) { return random_() % count == 0; }
  std::string pick(std::initializer_list<const char*> all) {
    return all.begin()[random_() % all.size()];
  }
  std::string path() { return pick({"/", "/a", "/a/b", "/b", "/ab"}); }
  std::string value() { return pick({"a", "A", "ab", "ba", "bab"}); }

  void require_token(m::JwtRequirement& jwt) {
    for (auto count = 1 + (random_() % 2); count > 0; --count) {
      auto& provider = *jwt.add_providers();
      provider.set_name(pick({"p", "q"}));
      if (one_in(2)) {
        provider.add_verify_claims()->add_path("role");
        provider.mutable_verify_claims(0)->set_value(value());
      }
    }
  }

  void fill(m::IntentionPermission& permission) {
    permission.set_action(pick({"allow", "deny"}));
    if (one_in(4))
      require_token(*permission.mutable_jwt());
    auto& http = *permission.mutable_http();
    *(one_in(2)   ? http.mutable_path_exact()
      : one_in(2) ? http.mutable_path_prefix()
                  : http.mutable_path_regex()) = path();
    while (one_in(2))
      http.add_methods(pick({"GET", "POST", "PUT"}));
    while (one_in(2)) {
      auto& header = *http.add_header();
      header.set_name("x");
      header.set_invert(one_in(2));
      const std::array forms{header.mutable_exact(), header.mutable_prefix(),
                             header.mutable_suffix(), header.mutable_contains(),
                             header.mutable_regex()};
      header.set_present(one_in(6));
      if (!header.present())
        *forms[random_() % forms.size()] = value();
      header.set_ignore_case(!header.present() && header.regex().empty() && one_in(2));
    }
  }

  std::mt19937 random_;
};

// What the manual says of L7 intentions.

bool has_token(const m::JwtRequirement& jwt, request given) {
  return jwt.providers().empty() || std::ranges::any_of(jwt.providers(), [&](const auto& provider) {
           const auto& role = given.metadata[claims_key(provider.name()) + "/role/"];
           return !role.empty() &&
                  (provider.verify_claims().empty() || provider.verify_claims(0).value() == role);
         });
}

bool has_header(const m::IntentionHeaderMatch& header, const request& given) {
  if (!given.headers.contains("x"))
    return header.invert();
  auto text = given.headers.at("x");
  auto wanted =
      header.exact() + header.prefix() + header.suffix() + header.contains() + header.regex();
  if (header.ignore_case()) {
    text = m::folded(text);
    wanted = m::folded(wanted);
  }
  const bool is_found = header.present() || text == wanted ||
                        (!header.prefix().empty() && text.starts_with(wanted)) ||
                        (!header.suffix().empty() && text.ends_with(wanted)) ||
                        (!header.contains().empty() && text.find(wanted) != std::string::npos);
  return is_found != header.invert();
}

bool is_about(const m::IntentionHttpMatch& http, const request& given) {
  return (http.path_prefix().empty() ? given.path == http.path_exact() + http.path_regex()
                                     : given.path.starts_with(http.path_prefix())) &&
         (http.methods().empty() ||
          std::ranges::count(http.methods(), given.headers.at(":method")) > 0) &&
         std::ranges::all_of(http.header(),
                             [&](const auto& each) { return has_header(each, given); });
}

bool should_allow(const m::ProxyConfig& config, const std::string& source, const request& given) {
  const auto decided = m::intentions::decide(config.intentions(), source, config.default_allow());
  if (!decided.needs_l7)
    return decided.is_allowed;
  const auto& rule = *decided.rule;
  if ((rule.source_name() != source && rule.source_name() != "*") || !has_token(rule.jwt(), given))
    return false;
  for (const auto& permission : rule.permissions()) {
    if (is_about(permission.http(), given))
      return permission.action() == "allow" && has_token(permission.jwt(), given);
  }
  return rule.permissions().empty() ? rule.action() == "allow" : config.default_allow();
}

TEST(intention_rbac, decides_as_the_agent_does) {
  int allowed_by_l7 = 0;
  for (unsigned seed = 0; seed < 600; ++seed) {
    random_mesh mesh(seed);
    const auto config = mesh.config();
    const auto connections = rules_of(config, rbac_scope::connections);
    const auto requests = rules_of(config);
    const auto handshake = handshake_of(config);
    for (int i = 0; i < 60; ++i) {
      const auto source = mesh.service();
      const auto given = mesh.request_of(source);
      const bool may_connect =
          m::intentions::decide(config.intentions(), source, config.default_allow()).is_allowed;
      ASSERT_EQ(allows(connections, given), may_connect) << seed << " " << given.identity;
      ASSERT_EQ(admits(handshake, given.identity), may_connect) << seed << " " << given.identity;
      const bool may_request = should_allow(config, source, given);
      ASSERT_EQ(allows(requests, given), may_request) << seed << " " << given.identity;
      allowed_by_l7 += may_request && !may_connect ? 1 : 0;
    }
  }
  EXPECT_GT(allowed_by_l7, 500);
}

TEST(intention_rbac, allows_only_services_of_the_trust_domain) {
  auto config = config_with(true);
  add_intention(config, "web", "allow");
  add_intention(config, "a+b", "deny");
  add_intention(config, "api", "deny").set_source_sameness_group("group");
  const auto rules = rules_of(config);
  const auto here = "spiffe://" + domain;
  for (const auto& id : {id_of("api"), here + "/ap/default/ns/default/dc/dc1/svc/web"})
    EXPECT_TRUE(allows(rules, {id})) << id;
  for (const auto& id :
       {here, here + "/agent/client/dc/dc1/id/web", here + "/agent/server/dc/svc/web",
        here + "/ns/team/dc/dc1/svc/web", here + "/ap/other/ns/default/dc/dc1/svc/web",
        here + ".other/ns/default/dc/dc1/svc/web", here + "/ns/default/dc/dc1/svc/x/svc/web",
        here + "/ns/default/dc/dc1/svc/a+b", id_of("a+b") + "?x", std::string()})
    EXPECT_FALSE(allows(rules, {id})) << id;
}

TEST(intention_rbac, grows_linearly_and_keeps_its_patterns_small) {
  const auto with = [](int count) {
    auto config = config_with(true);
    for (int i = 0; i < count; ++i) {
      const auto name =
          std::to_string(1000 + i) + std::string(static_cast<std::size_t>(i % 56), 'k');
      add_intention(config, name + "s" + name.substr(1, 3), "deny");
      add_intention(config, name, "").add_permissions()->mutable_http()->set_path_exact("/");
    }
    return config;
  };
  const auto large = with(560);
  const auto rules = rules_of(large);
  EXPECT_LT(rules.ByteSizeLong(), 11 * rules_of(with(56)).ByteSizeLong());
  auto matchers = handshake_of(large);
  EXPECT_LT(matchers.size(), 11 * handshake_of(with(56)).size());
  const auto& all = rules.policies().at("consul-intentions-layer4").principals(0).and_ids().ids();
  matchers.push_back(all.rbegin()->authenticated().principal_name());
  for (const auto& matcher : matchers)
    ASSERT_THAT(RE2(matcher.safe_regex().regex()).ProgramSize(),
                testing::AllOf(testing::Gt(10), testing::Le(100)))
        << matcher.safe_regex().regex();
}

TEST(intention_rbac, a_name_too_long_for_the_handshake_is_reported_and_still_denied) {
  auto config = config_with(true);
  const std::string name(200, 'n');
  add_intention(config, name, "deny");
  resource_set out;
  EXPECT_TRUE(admits(admitted_identities(config, {"db", config.intentions()}, out), id_of("web")));
  EXPECT_THAT(out.warnings(), testing::ElementsAre(testing::HasSubstr("once the caller sends")));
  EXPECT_FALSE(allows(rules_of(config, rbac_scope::connections), {id_of(name)}));
}

TEST(intention_rbac, many_permissions_stay_within_the_nesting_that_protobuf_parses) {
  auto config = config_with(false);
  auto& intention = add_intention(config, "web", "");
  for (int i = 0; i < 4000; ++i) {
    auto& permission = *intention.add_permissions();
    permission.set_action(i % 2 == 0 ? "allow" : "deny");
    permission.mutable_http()->set_path_exact("/" + std::to_string(i));
    permission.mutable_jwt()->add_providers()->set_name("p");
  }
  v3::RBAC parsed;
  ASSERT_TRUE(parsed.ParseFromString(rules_of(config).SerializeAsString()));
  request given{id_of("web"), "/3998"};
  given.metadata[verified_key("p") + "/alg/"] = "RS256";
  EXPECT_TRUE(allows(parsed, given));
}

TEST(intention_rbac, peers_of_one_federation_are_told_apart_and_need_a_common_root) {
  auto config = config_with(true);
  for (const auto* datacenter : {"dc1", "dc10"}) {
    auto& added = *config.add_peers();
    added.set_peer(datacenter);
    added.set_datacenter(datacenter);
    added.set_datacenter_only(true);
    added.set_trust_domain("far.consul");
    added.add_roots(some_root);
  }
  add_intention(config, "web", "deny").set_source_peer("dc10");
  const auto expect = [&](const char* datacenter, const char* service, bool is_allowed) {
    const auto id = actors::format_service_spiffe_id("far.consul", datacenter, service);
    EXPECT_EQ(allows(rules_of(config), {id}), is_allowed) << id;
    EXPECT_EQ(admits(handshake_of(config), id), is_allowed) << id;
  };
  expect("dc1", "web", true);
  expect("dc10", "web", false);
  expect("dc10", "api", true);
  expect("dc3", "api", false);
  config.mutable_peers(1)->set_roots(0, "another");
  EXPECT_FALSE(allows(rules_of(config), {"spiffe://far.consul/ns/default/dc/dc1/svc/web"}));
}

TEST(intention_rbac, each_peer_has_its_own_intentions_and_default) {
  const std::string east = "aaaaaaaa-2222-3333-4444-555555555555.consul";
  const std::string long_name(63, 'n');
  for (const bool default_allow : {false, true}) {
    auto config = config_with(default_allow);
    for (const auto& [peer, root] :
         {std::pair("east", some_root), std::pair("west", std::string("?"))}) {
      auto& added = *config.add_peers();
      added.set_peer(peer);
      added.set_trust_domain(root == some_root ? east : "west.consul");
      added.add_roots(root);
    }
    add_intention(config, "web", "allow").set_source_peer("east");
    add_intention(config, long_name, "allow").set_source_peer("east");
    add_intention(config, "web", "deny");
    add_intention(config, "api", "deny").set_source_peer("east");
    add_intention(config, "other", "allow").set_source_peer("East");
    add_intention(config, "batch", "deny").set_source_peer("East");
    auto& by_path = add_intention(config, "reader", "");
    by_path.set_source_peer("East");
    by_path.add_permissions()->set_action("allow");
    by_path.mutable_permissions(0)->mutable_http()->set_path_prefix("/");
    EXPECT_FALSE(
        allows(rules_of(config), {actors::format_service_spiffe_id(east, "dc9", "reader"), "/"}));
    add_intention(config, "*", "allow").set_source_peer("west");
    add_intention(config, "*", "allow");
    const auto rules = rules_of(config, rbac_scope::connections);
    const auto handshake = handshake_of(config);
    for (const auto& [of, name, is_allowed] :
         std::vector<std::tuple<std::string, std::string, bool>>{{east, "web", true},
                                                                 {east, long_name, true},
                                                                 {east, "api", false},
                                                                 {east, "batch", false},
                                                                 {east, "other", default_allow},
                                                                 {domain, "web", false},
                                                                 {domain, "api", true},
                                                                 {"west.consul", "web", false}}) {
      const auto id = actors::format_service_spiffe_id(of, "dc9", name);
      EXPECT_EQ(allows(rules, {id}), is_allowed) << id;
      EXPECT_EQ(admits(handshake, id), is_allowed) << id;
    }
    for (const auto& matcher : handshake)
      EXPECT_LE(compiled(matcher.safe_regex().regex()).ProgramSize(), 100);
  }
}

}  // namespace
}  // namespace troupe::gateway::xds::rbac_model
