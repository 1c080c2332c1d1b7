#include "gateway/xds/resources/authorization.hpp"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/xds/resources/request_rules.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/cluster.pb.h"
#include "messages/envoy/http_rbac.pb.h"
#include "tests/gateway/xds/rbac_evaluator.hpp"

namespace troupe::gateway::xds::authorization_cases {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

m::JwtRequirement token_of(const std::string& provider) {
  m::JwtRequirement jwt;
  jwt.add_providers()->set_name(provider);
  return jwt;
}

m::ProxyConfig config_requiring(const std::string& provider) {
  m::ProxyConfig config;
  auto& intention = *config.add_intentions();
  intention.set_source_name("web");
  intention.set_action("allow");
  *intention.mutable_jwt() = token_of(provider);
  return config;
}

// The listener's part of both kinds of authorization.
std::string filters_of(const m::ProxyConfig& config, const std::string& name, resource_set& out) {
  listener_v3::FilterChain chain;
  http_manager manager;
  add_roots_secret(config, out);
  EXPECT_TRUE(require_mtls(config, {config.leaf(), config.peers()}, "tcp", chain, out));
  add_tcp_proxy(config, "in", "local_app", chain);
  EXPECT_TRUE(authorize_connections(config, {name, config.intentions()}, chain, out));
  EXPECT_TRUE(authorize_requests(config, {name, config.intentions()}, manager, out));
  EXPECT_TRUE(out.has(resource_type::extension, chain.filters(0).name()));
  EXPECT_FALSE(chain.filters(0).config_discovery().has_default_config());
  return serialized(chain) + serialized(manager);
}

TEST(authorization, the_listener_does_not_depend_on_intentions_and_services_share_no_filter) {
  resource_set without;
  resource_set with;
  auto plain = config_requiring("okta");
  plain.mutable_intentions(0)->clear_jwt();
  EXPECT_EQ(filters_of({}, "db", without), filters_of(plain, "db", without));
  EXPECT_EQ(filters_of(config_requiring("other"), "db", with),
            filters_of(config_requiring("okta"), "db", with));
  EXPECT_THAT(with.warnings(), Contains(HasSubstr("jwt-provider okta accepts no token")));
  EXPECT_THAT(with.warnings(), Contains(HasSubstr("deny all connections")));
  EXPECT_TRUE(without.warnings().empty());
  filters_of({}, "other", without);
  EXPECT_EQ(without.of(resource_type::extension).size(), 6U);
}

TEST(authorization, connections_without_mesh_tls_cannot_be_authorized) {
  const m::ProxyConfig config;
  listener_v3::FilterChain chain;
  resource_set out;
  EXPECT_FALSE(authorize_connections(config, {"db", config.intentions()}, chain, out));
}

TEST(authorization, a_key_server_is_verified_also_without_a_trusted_ca) {
  auto config = config_requiring("OKTA");
  auto& provider = *config.add_jwt_providers();
  provider.set_name("okta");
  auto& remote = *provider.mutable_json_web_key_set()->mutable_remote();
  remote.set_uri("https://keys.example/jwks");
  remote.mutable_jwks_cluster()->set_discovery_type("STATIC");
  resource_set out;
  filters_of(config, "db", out);
  envoy::config::cluster::v3::Cluster cluster;
  ASSERT_TRUE(
      cluster.ParseFromString(out.of(resource_type::cluster).at("jwks_cluster_okta").bytes));
  EXPECT_EQ(cluster.type(), envoy::config::cluster::v3::Cluster::STRICT_DNS);
  EXPECT_THAT(out.warnings(), Contains(HasSubstr("STATIC needs an IP address")));
  tls_v3::UpstreamTlsContext context;
  ASSERT_TRUE(cluster.transport_socket().typed_config().UnpackTo(&context));
  const auto& validation = context.common_tls_context().validation_context();
  EXPECT_THAT(validation.trusted_ca().filename(), HasSubstr("ca-certificates"));
  EXPECT_EQ(validation.match_typed_subject_alt_names(0).matcher().exact(), "keys.example");
  EXPECT_EQ(context.sni(), "keys.example");
}

TEST(authorization, a_route_needs_all_of_its_requirements) {
  envoy::config::route::v3::Route route;
  require_jwt({}, {}, route);
  EXPECT_TRUE(route.typed_per_filter_config().empty());
  require_jwt({}, token_of("p"), route);
  require_jwt({}, token_of("q"), route);
  http_manager manager;
  resource_set out;
  ASSERT_TRUE(add_jwt_filters({}, token_of("p"), manager, out));
  envoy::extensions::filters::http::rbac::v3::RBACPerRoute settings;
  ASSERT_TRUE(
      route.typed_per_filter_config().at(manager.http_filters(2).name()).UnpackTo(&settings));
  rbac_model::request given;
  given.metadata[verified_key("q") + "/alg/"] = "RS256";
  EXPECT_FALSE(rbac_model::allows(settings.rbac().rules(), given));
  given.metadata[verified_key("p") + "/alg/"] = "RS256";
  EXPECT_TRUE(rbac_model::allows(settings.rbac().rules(), given));
}

}  // namespace
}  // namespace troupe::gateway::xds::authorization_cases
