#include "gateway/xds/bootstrap/bootstrap.hpp"

#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <re2/re2.h>

#include "gateway/xds/bootstrap/bootstrap_template.hpp"

namespace troupe::gateway::xds::bootstrap_cases {
namespace {

using testing::HasSubstr;
using testing::IsSupersetOf;
using testing::Not;
using testing::Pair;

bootstrap_input input_with(const char* key = nullptr, const boost::json::value& value = nullptr) {
  bootstrap_input input;
  input.proxy_id = "web-proxy";
  input.service = "we\"b\n";
  input.token = "to\"ken";
  input.agent = {"127.0.0.1", 8502};
  input.admin = {"127.0.0.1", 19000};
  input.variable = [](const std::string& name) {
    return name == "HOST_IP" ? "10.0.0.1" : "secret";
  };
  if (key != nullptr)
    input.config[key] = value;
  return input;
}

boost::json::value at(const bootstrap_input& input, const char* pointer) {
  const auto made = make_bootstrap(input);
  return made ? boost::json::parse(*made).at_pointer(pointer)
              : boost::json::string(made.error().detail);
}

// What Envoy makes of a metric's name: the tags with a value.
std::map<std::string, std::string> tags_of(const std::string& metric) {
  std::map<std::string, std::string> found;
  const auto tags = at(input_with(), "/stats_config/stats_tags");
  for (const auto& tag : tags.as_array()) {
    const auto* regex = tag.as_object().if_contains("regex");
    std::string removed;
    std::string value;
    if (regex != nullptr &&
        RE2::PartialMatch(metric, regex->as_string().c_str(), &removed, &value) && !value.empty())
      found[tag.at("tag_name").as_string().c_str()] = value;
  }
  return found;
}

TEST(bootstrap, text_stays_text) {
  const auto input = input_with("envoy_stats_tags", boost::json::array{"A\"=b=\"c", "canary"});
  EXPECT_EQ(at(input, "/node/cluster"), "we\"b\n");
  EXPECT_EQ(at(input, "/dynamic_resources/ads_config/grpc_services/0/initial_metadata/0/value"),
            "to\"ken");
  EXPECT_EQ(at(input, "/stats_config/stats_tags/0/tag_name"), "a\"");
  EXPECT_EQ(at(input, "/stats_config/stats_tags/0/fixed_value"), "b=\"c");
  EXPECT_EQ(at(input, "/stats_config/stats_tags/1/fixed_value"), "1");
  EXPECT_EQ(at(input_with("envoy_bootstrap_json_tpl", R"({"a": "{{ .Token }}"})"), "/a"),
            "to\"ken");
}

TEST(bootstrap, tags_take_names_apart) {
  EXPECT_THAT(
      tags_of("cluster.f8~v2.db.default.dc2.internal.td.consul.upstream_rq_total"),
      IsSupersetOf({Pair("consul.destination.custom_hash", "f8"),
                    Pair("consul.destination.service_subset", "v2"),
                    Pair("consul.destination.service", "db"),
                    Pair("consul.destination.datacenter", "dc2"),
                    Pair("consul.destination.target", "f8~v2.db.default.dc2"),
                    Pair("consul.destination.full_target", "f8~v2.db.default.dc2.internal.td"),
                    Pair("consul.service", "db")}));
  auto plain = tags_of("cluster.passthrough~db.default.dc1.internal.td.consul.ssl.handshake");
  EXPECT_EQ(plain["consul.destination.target"], "db.default.dc1");
  EXPECT_FALSE(plain.contains("consul.destination.service_subset"));
  EXPECT_THAT(tags_of("http.upstream.db.default.default.dc1.rbac.allowed"),
              IsSupersetOf({Pair("consul.upstream.service", "db"),
                            Pair("consul.upstream.datacenter", "dc1")}));
  const std::string uuid = "11111111-2222-3333-4444-555555555555";
  EXPECT_THAT(tags_of("cluster.v1.default.default.dc1.internal." + uuid + ".consul.version"),
              IsSupersetOf({Pair("consul.service_subset", "v1"), Pair("consul.service", "default"),
                            Pair("consul.trust_domain", uuid.c_str())}));
  EXPECT_TRUE(tags_of("cluster.local_app.upstream_rq_total").empty());
}

TEST(bootstrap, each_tag_has_the_prefix_by_which_envoy_skips_other_metrics) {
  const auto tags = at(input_with(), "/stats_config/stats_tags");
  for (const auto& tag : tags.as_array()) {
    if (const auto* regex = tag.as_object().if_contains("regex")) {
      EXPECT_TRUE(RE2::PartialMatch(regex->as_string().c_str(), R"(^\^\w+\\\.)")) << *regex;
    }
  }
}

TEST(bootstrap, converts_sinks_and_durations) {
  EXPECT_EQ(at(input_with("envoy_statsd_url", "udp://${HOST_IP}:8125"),
               "/stats_sinks/0/typed_config/address/socket_address/address"),
            "10.0.0.1");
  EXPECT_EQ(at(input_with("envoy_dogstatsd_url", "unix:///run/d.sock"),
               "/stats_sinks/0/typed_config/address/pipe/path"),
            "/run/d.sock");
  EXPECT_EQ(at(input_with("envoy_stats_flush_interval", "1500ms"), "/stats_flush_interval"),
            "1.500000000s");
}

TEST(bootstrap, an_error_names_the_key) {
  const std::pair<const char*, const char*> cases[] = {
      {"envoy_statsd_url", "$CONSUL_HTTP_TOKEN"},
      {"envoy_dogstatsd_url", "udp://name:1"},
      {"envoy_prometheus_bind_addr", "0.0.0.0:65536"},
      {"envoy_stats_flush_interval", "5"},
      {"envoy_extra_static_clusters_json", "{}], [{}"},
      {"envoy_extra_static_listeners_json", "7"},
      {"envoy_tracing_json", "{}, {}"},
      {"envoy_bootstrap_json_tpl", "{{ range .Token }}{{ end }}"},
      {"envoy_bootstrap_json_tpl", "{{ if .AgentTLS }}{{ .Unknown }}{{ end }}{}"},
      {"envoy_bootstrap_json_tpl", "{{ if .Token }}{}"},
      {"envoy_bootstrap_json_tpl", "{{ .Token }}"},
      {"envoy_bootstrap_json_tpl", "{{ if eq .AgentTLS true }}{{ end }}{}"},
  };
  for (const auto& [key, value] : cases) {
    const auto made = make_bootstrap(input_with(key, value));
    ASSERT_FALSE(made) << value;
    EXPECT_THAT(made.error().detail, HasSubstr(key));
    EXPECT_THAT(made.error().detail, Not(HasSubstr("secret")));
  }
}

TEST(bootstrap_template, has_conditions_comments_and_trimming) {
  const auto text = expand_bootstrap_template(
      R"(a {{- if .No }}1{{ else if eq .Yes "y s" }}2{{ if not .No -}} 3{{ end }}{{ else }}4{{ end }})"
      R"({{/* a note */}}{{if ne .No ""}}5{{else}}{{ .GRPC.Yes }}{{end}})",
      {{"Yes", "y s"}, {"No", ""}});
  ASSERT_TRUE(text);
  EXPECT_EQ(*text, "a23y s");
}

}  // namespace
}  // namespace troupe::gateway::xds::bootstrap_cases
