#include "messages/config_entry/entry_rules.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds.hpp"

namespace troupe::messages::config_entries::rules_cases {
namespace {

ConfigEntry entry_of(const std::string& text) {
  auto read = read_hcl(text);
  EXPECT_TRUE(read) << text << ": " << (read ? "" : read.error().detail);
  return read ? *std::move(read) : ConfigEntry();
}
std::string refusal(const std::string& text) {
  auto entry = entry_of(text);
  if (const auto* kind = find_kind(entry))
    kind->normalize(entry);
  const auto done = check(entry);
  return done ? "" : done.error().detail;
}
std::string resolver(const std::string& rest) {
  return refusal("kind = \"service-resolver\"\nname = \"web\"\n" + rest);
}
std::string exports(const std::string& rest) {
  return refusal("kind = \"exported-services\"\nname = \"default\"\n" + rest);
}

constexpr const char* two_subsets =
    "subsets = { \"v1\" = { filter = \"Service.Meta.version == 1\" }, \"v2\" = { } }\n";

TEST(service_resolver, may_say_all_that_consul_takes) {
  EXPECT_EQ(resolver(""), "");
  EXPECT_EQ(resolver(std::string(two_subsets) + R"(
    default_subset = "v1"
    failover = {
      "*" = { datacenters = ["dc2", "dc3"] }
      "v2" = { targets = [{ peer = "east" }, { service = "other", datacenter = "dc2" }] }
    }
    load_balancer { policy = "ring_hash", hash_policies = [{ source_ip = true }] })"),
            "");
  EXPECT_EQ(resolver(R"(redirect { service = "other", datacenter = "dc2" })"), "");
}

TEST(service_resolver, names_what_does_not_fit) {
  EXPECT_EQ(refusal(R"(kind = "service-resolver")"), "Name is required");
  const std::pair<const char*, const char*> wrong[] = {
      {R"(default_subset = "v9")", R"(DefaultSubset "v9" is not a valid subset)"},
      {R"(subsets = { "v1" = { filter = "(" } })",
       R"(Filter for subset "v1" is not a valid expression: )"},
      {R"(subsets = { "V1" = { } })", R"(Subset "V1" is invalid: must be 63 characters or fewer)"},
      {"redirect { }", "Redirect is empty"},
      {R"(redirect { service_subset = "v1" })",
       "Redirect.ServiceSubset defined without Redirect.Service"},
      {R"(redirect { service = "a", namespace = "b" })",
       "Redirect: Setting Namespace requires Consul Enterprise"},
      {R"(redirect { service = "a" } failover = { "*" = { datacenters = ["b"] } })",
       "Redirect and Failover cannot both be set"},
      {R"(failover = { "v9" = { datacenters = ["b"] } })",
       R"(Bad Failover["v9"]: not a valid subset)"},
      {R"(failover = { "*" = { } })", R"(Bad Failover["*"]: one of Service, )"},
      {R"(failover = { "*" = { datacenters = [""] } })",
       R"(Bad Failover["*"].Datacenters: found empty datacenter)"},
      {R"(failover = { "*" = { service = "a", targets = [{ peer = "b" }] } })",
       R"(Bad Failover["*"]: Targets cannot be set with Service)"},
      {R"(failover = { "*" = { targets = [{ peer = "b", datacenter = "c" }] } })",
       R"(Bad Failover["*"].Targets[0]: Peer cannot be set with Datacenter)"},
      {R"(connect_timeout = "-1s")", "Bad ConnectTimeout '-1s', must be >= 0"},
      {R"(load_balancer { policy = "a" })", R"(Bad LoadBalancer policy: "a" is not supported)"},
      {R"(load_balancer { policy = "random", ring_hash_config { } })",
       "Bad LoadBalancer configuration. RingHashConfig specified for incompatible"},
      {R"(load_balancer { policy = "maglev", hash_policies = [{ field = "header" }] })",
       R"(Bad LoadBalancer HashPolicy[0]: Field "header" was specified without a FieldValue)"},
  };
  for (const auto& [said, why] : wrong)
    EXPECT_THAT(resolver(said), ::testing::StartsWith(why)) << said;
}

TEST(service_resolver, tells_which_services_it_leads_to) {
  const auto entry = entry_of(R"(
    kind = "service-resolver"
    name = "web"
    failover = {
      "*" = { targets = [{ service = "b" }, { service = "c", peer = "east" }, { datacenter = "dc2" }] }
      "x" = { service = "a" }
    })");
  EXPECT_EQ(find_kind(entry)->referenced_services(entry), (std::vector<std::string>{"a", "b"}));
}

using refusals = std::initializer_list<std::pair<const char*, const char*>>;

// Each case stands between `before` and `after`; an empty reason means that it is valid.
void expect_refusals(const std::string& before, const std::string& after, refusals cases) {
  for (const auto& [said, why] : cases) {
    const auto found = refusal(before + said + after);
    EXPECT_EQ(found.empty(), *why == '\0') << said << ": " << found;
    EXPECT_THAT(found, ::testing::HasSubstr(why)) << said;
  }
}

TEST(service_defaults, refuses_typos_and_what_no_proxy_enforces) {
  expect_refusals(
      "kind = \"service-defaults\"\nname = \"web\"\n", "",
      {{R"(protocol = "HTTP2", mode = "direct", envoy_extensions { name = "builtin/aws/lambda" })",
        ""},
       {R"(envoy_extensions { name = "builtin/lua" })", "Listener is required"},
       {R"(destination { addresses = ["a.example", "::1"], port = 443 })", ""},
       {R"(protocol = "htp")", R"(invalid Protocol "htp": must be one of tcp, http, http2, grpc)"},
       {R"(mode = "zonk")", R"(invalid Mode "zonk")"},
       {R"(mesh_gateway { mode = "zonk" })", R"(invalid MeshGateway.Mode "zonk")"},
       {"local_connect_timeout_ms = -1", "LocalConnectTimeoutMs cannot be negative"},
       {"rate_limits { instance_level { requests_per_second = 1 } }",
        "RateLimits is not supported"},
       {R"(envoy_extensions { name = "builtin/ext-authz" })", "either GrpcService"},
       {R"(envoy_extensions { name = "builtin/aws/lambda", required = true })", "is Required"},
       {R"(destination { addresses = ["*.a"], port = 1 })", "Could not validate address *.a"},
       {R"(destination { addresses = ["a"] })", "Invalid Port number 0"},
       {"upstream_config { overrides { } }", "error in upstream override for : Name is required"},
       {"upstream_config { defaults { limits { max_connections = -1 } } }",
        "max connections cannot be negative"}});
}

TEST(proxy_defaults, is_global_and_has_a_known_protocol) {
  expect_refusals("kind = \"proxy-defaults\"\n", "",
                  {{R"(config { anything = [1], protocol = "grpc" })", ""},
                   {R"(name = "x")", R"(invalid name ("x"), only "global" is supported)"},
                   {R"(config { Protocol = "htp" })", R"(invalid Config.protocol "htp")"},
                   {"config { protocol = 1 }", "must be a string"},
                   {R"(access_logs { type = "file" })", "path must be specified"}});
}

TEST(service_router, names_the_route_that_is_wrong) {
  expect_refusals(
      "kind = \"service-router\"\nname = \"web\"\nroutes = [{ }, { ", " }]",
      {{R"(match { http { path_regex = "/a.*", methods = ["get"] } })", ""},
       {R"(match { http { path_exact = "a" } })", R"(Route[1] PathExact doesn't start with '/')"},
       {R"(match { http { path_exact = "/", path_regex = "/" } })", "at most one of PathExact"},
       {R"(match { http { path_regex = "(" } })", "PathRegex is invalid: error parsing regexp"},
       {R"(match { http { header { name = "a" } } })", "Header[0] should only contain one of"},
       {R"(match { http { query_param { exact = "a" } } })", "QueryParam[0] missing required Name"},
       {R"(match { http { methods = ["GET", "get"] } })", R"("GET" more than once)"},
       {R"(destination { prefix_rewrite = "/" })", "cannot make use of PrefixRewrite"},
       {R"(destination { retry_on = ["zonk"] })", "invalid retry condition"},
       {R"(destination { namespace = "other" })", "requires Consul Enterprise"},
       {R"(destination { request_headers { set { a = "b\r\nc: d" } } })", "control character"},
       {R"(destination { response_headers { remove = ["a b"] } })", "not a valid header name"}});
}

TEST(service_splitter, divides_100_percent_among_distinct_destinations) {
  expect_refusals(
      "kind = \"service-splitter\"\nname = \"web\"\nsplits = [", "]",
      {{R"({ weight = 99.999 }, { weight = 0.001, service = "b" })", ""},
       {"", "no splits configured"},
       {"{ weight = 50 }", "must be 100, not 50.000000"},
       {R"({ weight = 50 }, { weight = 50, service = "web" })", "occurs more than once"},
       {R"({ weight = 150 }, { weight = -50, service = "b" })", "Weight cannot be negative"}});
}

TEST(exported_services, name_peers_that_may_use_them) {
  EXPECT_EQ(exports(""), "");
  EXPECT_EQ(exports(R"(services = [{ name = "*", consumers = [{ peer = "east" }] }])"), "");
  const std::pair<const char*, const char*> wrong[] = {
      {R"(services = [{ consumers = [{ peer = "a" }] }])",
       "Services[0]: service name cannot be empty"},
      {R"(services = [{ name = "a" }])", "Services[0]: must have at least one consumer"},
      {R"(services = [{ name = "a", consumers = [{ peer = "*" }] }])",
       "Services[0].Consumers[0]: exporting to all peers (wildcard) is not supported"},
      {R"(services = [{ name = "a", consumers = [{ partition = "b" }] }])",
       "Services[0].Consumers[0]: partitions and sameness groups are a Consul Enterprise feature"},
  };
  for (const auto& [said, why] : wrong)
    EXPECT_THAT(exports(said), ::testing::StartsWith(why)) << said;
  EXPECT_EQ(refusal("kind = \"exported-services\"\nname = \"other\""),
            "exported-services Name must be \"default\"");
}

TEST(config_entry, has_as_much_meta_as_a_service) {
  EXPECT_EQ(resolver("meta { \"" + std::string(129, 'k') + "\" = \"v\" }").substr(0, 9),
            "Meta key ");
  EXPECT_EQ(resolver("meta { a = \"" + std::string(513, 'v') + "\" }"),
            "Meta value for key \"a\" exceeds maximum length 512");
}

}  // namespace
}  // namespace troupe::messages::config_entries::rules_cases
