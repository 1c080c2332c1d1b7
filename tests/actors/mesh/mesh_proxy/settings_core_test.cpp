#include "actors/mesh/mesh_proxy/settings_core.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/json/json_codec.hpp"

namespace troupe::actors::mesh_proxy {
namespace {

using std::chrono::milliseconds;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;

// `proxy` and `upstream` are further members of the proxy and of its one upstream.
proxy_settings settings_with(const std::string& proxy,
                             const std::string& upstream = R"("Config":{})",
                             bool is_hosted = false) {
  messages::ProxyConfig config;
  const auto read = messages::from_json(
      R"({"Service":{"Address":"10.0.0.1","Port":21000,"Proxy":{"LocalServicePort":80,)" + proxy +
          R"(}},"Upstreams":[{"Name":"db","Definition":{"LocalBindPort":5432,)" + upstream + "}}]}",
      config);
  EXPECT_TRUE(read) << read.error().detail;
  config.mutable_service()->set_kind("connect-proxy");
  return read_settings(config, is_hosted);
}

TEST(proxy_settings, defaults_come_from_the_service) {
  const auto made = settings_with(R"("Config":{})");
  EXPECT_EQ(made.inbound.binds.at(0).text(), "10.0.0.1:21000");
  EXPECT_EQ(made.inbound.local_service.text(), "127.0.0.1:80");
  EXPECT_EQ(made.inbound.idle_timeout, milliseconds(0));
  EXPECT_EQ(made.upstreams.at(0).bind.text(), "127.0.0.1:5432");
  EXPECT_EQ(made.inbound.refusal + made.upstreams.at(0).refusal, "");
  EXPECT_THAT(made.warnings, IsEmpty());
}

TEST(proxy_settings, reads_values_as_weakly_as_consul) {
  const auto made = settings_with(
      R"("Config":{"bind_address":"::1","bind_port":"9","handshake_timeout_ms":20,
                   "idle_timeout_ms":"30","max_inbound_connections":4,"audit_connections":"true"})",
      R"("Config":{"connect_timeout_ms":50,"limits":[{"MaxConnections":6,"MaxPendingRequests":null}]})");
  EXPECT_EQ(made.inbound.binds.at(0).text(), "[::1]:9");
  EXPECT_EQ(made.inbound.handshake_timeout, milliseconds(20));
  EXPECT_EQ(made.inbound.connections_max, 4U);
  EXPECT_TRUE(made.audits);
  EXPECT_EQ(made.upstreams.at(0).idle_timeout, milliseconds(30));
  EXPECT_EQ(made.upstreams.at(0).connect_timeout, milliseconds(50));
  EXPECT_EQ(made.upstreams.at(0).connections_max, 6U);
  EXPECT_THAT(made.warnings, IsEmpty());
}

TEST(proxy_settings, reads_a_passive_health_check) {
  const auto with = [](const std::string& fields) {
    return settings_with(R"("Config":{})", R"("Config":{"passive_health_check":{)" + fields + "}}");
  };
  for (const std::string time : {R"("30s")", "30000000000", R"("30000000000")"}) {
    const auto made = with(
        R"("MaxFailures":3,"max_ejection_percent":50,"EnforcingConsecutive5xx":0,"BaseEjectionTime":)" +
        time);
    const auto& policy = made.upstreams.at(0).ejection;
    EXPECT_EQ(policy.base_time, milliseconds(30'000));
    EXPECT_EQ(policy.failures, 3);
    EXPECT_EQ(policy.ejected_percent, 50);
    EXPECT_EQ(policy.enforced_percent, 0);
    EXPECT_THAT(made.warnings, IsEmpty());
  }
  for (const std::string key : {R"("max_failure")", R"("MaxFailure")", R"("colour")"}) {
    const auto made = with(key + R"(:3,"Interval":"1s")");
    EXPECT_THAT(made.warnings, testing::ElementsAre(HasSubstr(key + " is ignored")));
    EXPECT_EQ(made.upstreams.at(0).refusal, "");
  }
  for (const std::string time : {"30", "true", R"("-1s")", "1e300"})
    EXPECT_THAT(with(R"("base_ejection_time":)" + time).warnings,
                Contains(HasSubstr("base_ejection_time must be a duration")));
}

TEST(proxy_settings, a_mistyped_timeout_keeps_its_default) {
  const auto made = settings_with(R"("Config":{"handshake_timeout_ms":"5s"})");
  EXPECT_EQ(made.inbound.handshake_timeout, milliseconds(10'000));
  EXPECT_EQ(made.inbound.refusal, "");
  EXPECT_THAT(made.warnings, Contains(HasSubstr("Config.handshake_timeout_ms must be")));
}

TEST(proxy_settings, a_mistyped_limit_closes_only_its_listener) {
  for (const std::string value : {"-1", "1.5", "true", R"("many")", "1e30", "[]"}) {
    const auto inbound = settings_with(R"("Config":{"max_inbound_connections":)" + value + "}");
    EXPECT_THAT(inbound.inbound.refusal, HasSubstr("max_inbound_connections")) << value;
    EXPECT_EQ(inbound.upstreams.at(0).refusal, "");
    const auto outbound =
        settings_with(R"("Config":{})", R"("Config":{"limits":{"max_connections":)" + value + "}}");
    EXPECT_THAT(outbound.upstreams.at(0).refusal, HasSubstr("limits.max_connections")) << value;
    EXPECT_EQ(outbound.inbound.refusal, "");
  }
  for (const char* upstream : {R"("Config":{"limits":5})", R"("Config":{"limits":{"max_conns":5}})",
                               R"("LocalBindSocketPath":"/s","LocalBindSocketMode":"rw")"})
    EXPECT_NE(settings_with(R"("Config":{})", upstream).upstreams.at(0).refusal, "") << upstream;
}

TEST(proxy_settings, refuses_protection_that_needs_envoy) {
  for (const char* proxy :
       {R"("EnvoyExtensions":[{"Name":"builtin/ext-authz"}])",
        R"("Config":{"envoy_public_listener_json":"{}"})", R"("Config":{"bind_address":127})"}) {
    const auto made = settings_with(proxy);
    EXPECT_NE(made.inbound.refusal, "") << proxy;
    EXPECT_EQ(made.upstreams.at(0).refusal, "") << proxy;
  }
  const auto required = settings_with(R"("EnvoyExtensions":[{"Name":"x","Required":true}])");
  EXPECT_THAT(required.inbound.refusal, HasSubstr("required extension"));
  EXPECT_THAT(required.upstreams.at(0).refusal, HasSubstr("required extension"));
}

TEST(proxy_settings, warns_of_other_features_that_need_envoy) {
  for (const char* proxy : {R"("Expose":{"Checks":true})", R"("MutualTLSMode":"permissive")",
                            R"("Config":{"envoy_statsd_url":"x"})",
                            R"("EnvoyExtensions":[{"Name":"builtin/otel-access-logging"}])"}) {
    const auto made = settings_with(proxy);
    EXPECT_EQ(made.inbound.refusal, "") << proxy;
    EXPECT_THAT(made.warnings, testing::ElementsAre(HasSubstr("Envoy"))) << proxy;
  }
}

TEST(proxy_settings, transparent_mode_without_the_flag_is_only_a_warning) {
  for (const bool is_hosted : {false, true}) {
    const auto made = settings_with(R"("Mode":"transparent")", R"("Config":{})", is_hosted);
    EXPECT_EQ(made.inbound.refusal + made.upstreams.at(0).refusal, "");
    EXPECT_THAT(made.warnings, testing::ElementsAre(HasSubstr("connect proxy -transparent")));
  }
}

TEST(proxy_settings, a_hosted_sidecar_touches_no_file) {
  const auto made = settings_with(
      R"("LocalServiceSocketPath":"/a","AccessLogs":{"Enabled":true,"Type":"file","Path":"/b"})",
      R"("LocalBindSocketPath":"/c")", true);
  EXPECT_THAT(made.inbound.refusal, HasSubstr("Unix sockets"));
  EXPECT_THAT(made.upstreams.at(0).refusal, HasSubstr("Unix sockets"));
  EXPECT_EQ(made.access_log, "stdout");
}

TEST(proxy_settings, skips_a_central_upstream_without_a_bind) {
  messages::ProxyConfig config;
  config.add_upstreams()->mutable_definition()->set_centrally_configured(true);
  const auto made = read_settings(config, false);
  EXPECT_THAT(made.inbound.binds, IsEmpty());
  EXPECT_TRUE(made.upstreams.empty());
  EXPECT_THAT(made.warnings, IsEmpty());
}

TEST(proxy_settings, parses_addresses) {
  EXPECT_EQ(parse_socket_address("[::1]:80")->host, "::1");
  EXPECT_EQ(parse_socket_address(":65535")->port, 65'535);
  for (const char* bad : {"", "80", "a:", "a:0", "a:65536", "a:-1", "::1:80", "a:8x"})
    EXPECT_FALSE(parse_socket_address(bad)) << bad;
}

// Where a gateway listens, or why it does not.
std::string gateway_listeners(const std::string& keys) {
  messages::ProxyConfig config;
  EXPECT_TRUE(messages::from_json(
      R"({"Service":{"Kind":"mesh-gateway","Address":"10.0.0.1","Port":8443,"TaggedAddresses":{
          "lan":{"Address":"10.0.0.1","Port":8443},"wan":{"Address":"192.0.2.1","Port":443}},
          "Proxy":{"Config":{)" +
          keys + "}}}}",
      config));
  const auto made = read_settings(config, false);
  EXPECT_THAT(made.warnings, IsEmpty());
  std::string text;
  for (const auto& each : made.inbound.binds)
    text += each.text() + ' ';
  return made.inbound.refusal.empty() ? text : made.inbound.refusal;
}

TEST(proxy_settings, a_gateway_listens_where_envoy_would) {
  EXPECT_EQ(gateway_listeners(""), "10.0.0.1:8443 ");
  EXPECT_EQ(gateway_listeners(R"("envoy_mesh_gateway_bind_tagged_addresses":true)"),
            "10.0.0.1:8443 192.0.2.1:443 ");
  EXPECT_EQ(gateway_listeners(R"("envoy_gateway_no_default_bind":"true",
                "envoy_gateway_bind_addresses":[{"a":[{"address":"::1","port":1}]}])"),
            "[::1]:1 ");
  EXPECT_THAT(gateway_listeners(R"("envoy_gateway_no_default_bind":true)"),
              HasSubstr("no address"));
  EXPECT_THAT(gateway_listeners(R"("envoy_gateway_no_default_bind":"yes")"), HasSubstr("must be"));
  EXPECT_THAT(gateway_listeners(R"("envoy_gateway_bind_addresses":{"a":{"Host":"::1","Port":1}})"),
              HasSubstr("Address must be set"));
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
