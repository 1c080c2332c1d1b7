#include <algorithm>
#include <string>

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/aggregate_cluster.pb.h"
#include "messages/envoy/tcp_proxy.pb.h"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::xds {
namespace {

constexpr const char* back_cluster = "back.default.dc1.internal.td.consul";
constexpr const char* front_listener = "public_listener:10.0.0.1:21000";

void merge_text(const std::string& text, google::protobuf::Message& into) {
  ASSERT_TRUE(google::protobuf::TextFormat::MergeFromString(text, &into)) << text;
}

// The sidecar of `front`, with the upstream `back`.
class sidecar_resources : public testing::Test {
 protected:
  sidecar_resources() {
    merge_text(R"(
      service { kind: "connect-proxy" address: "10.0.0.1" port: 21000
                proxy { destination_service_name: "front" local_service_port: 8080 } }
      datacenter: "dc1" trust_domain: "td.consul" roots: "ROOT-1"
      leaf { service: "front" cert_pem: "LEAF-1" private_key_pem: "KEY-1" }
      upstreams {
        name: "back" definition { destination_name: "back" local_bind_port: 9191 }
        chain { service_name: "back" datacenter: "dc1" protocol: "tcp" default: true start_node: "r"
                nodes { key: "r" value { resolver { target: "t" } } }
                targets { key: "t" value { name: "back.default.dc1.internal.td.consul" } } }
        targets { key: "t" value { service: "back" datacenter: "dc1" sni: "back.sni" } }
        splits { weight: 100 targets: "t" } })",
               config);
  }

  m::ServiceProxy& proxy() { return *config.mutable_service()->mutable_proxy(); }
  m::ProxyUpstream& back() { return *config.mutable_upstreams(0); }
  m::ChainNode& node(const char* name) { return (*back().mutable_chain()->mutable_nodes())[name]; }
  static void configure(google::protobuf::Struct* settings, const std::string& json) {
    settings->Clear();
    ASSERT_TRUE(m::from_json(json, *settings)) << json;
  }
  static void set_text(google::protobuf::Struct* settings, const char* key, std::string text) {
    (*settings->mutable_fields())[key].set_string_value(std::move(text));
  }
  void set_public_listener(const std::string& fields) {
    set_text(
        proxy().mutable_config(), "envoy_public_listener_json",
        R"({"name": "mine", "@type": "type.googleapis.com/envoy.config.listener.v3.Listener",)" +
            fields + "}");
  }

  // Why it fails; empty: it does not.
  std::string build() {
    auto result = build_resources(config);
    built = result ? *result : resource_set();
    return result ? "" : result.error().detail;
  }
  template <class Message>
  Message get(resource_type type, const std::string& name) {
    Message message;
    EXPECT_TRUE(built.has(type, name) && message.ParseFromString(built.of(type)[name].bytes))
        << name;
    return message;
  }
  cluster_message cluster(const std::string& name) {
    return get<cluster_message>(resource_type::cluster, name);
  }
  listener_v3::Listener listener(const std::string& name) {
    return get<listener_v3::Listener>(resource_type::listener, name);
  }
  template <class Filter>
  static Filter last_filter(const listener_v3::FilterChain& chain) {
    Filter filter;
    EXPECT_TRUE(chain.filters().rbegin()->typed_config().UnpackTo(&filter));
    return filter;
  }
  testing::AssertionResult warns(const std::string& text) const {
    auto none = testing::AssertionFailure() << "only these:";
    for (const auto& warning : built.warnings()) {
      if (warning.find(text) != std::string::npos)
        return testing::AssertionSuccess();
      none << "\n" << warning;
    }
    return none;
  }

  m::ProxyConfig config;
  resource_set built;
};

using tcp_proxy_filter = envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy;

TEST_F(sidecar_resources, have_consuls_names_and_an_empty_assignment_without_instances) {
  back().mutable_chain()->set_customization_hash("abcd1234");
  merge_text(R"(upstreams { name: "prepared_query:near" problem: "no such prepared query"
      definition { destination_type: "prepared_query" destination_name: "near"
                   local_bind_socket_path: "/run/near" local_bind_socket_mode: "0640" } })",
             config);
  ASSERT_EQ(build(), "");
  const auto name = std::string("abcd1234~") + back_cluster;
  const auto to_back =
      last_filter<tcp_proxy_filter>(listener("back:127.0.0.1:9191").filter_chains(0));
  EXPECT_EQ(to_back.stat_prefix(), "upstream.back.default.default.dc1");
  EXPECT_EQ(to_back.cluster(), name);
  EXPECT_TRUE(built.has(resource_type::endpoints, name));
  EXPECT_EQ(built.of(resource_type::cluster)[name].children, std::vector{name});
  EXPECT_TRUE(cluster(name).common_lb_config().has_healthy_panic_threshold());
  tls_v3::UpstreamTlsContext tls;
  ASSERT_TRUE(cluster(name).transport_socket().typed_config().UnpackTo(&tls));
  EXPECT_EQ(tls.sni(), "back.sni");
  const auto& validation = tls.common_tls_context().combined_validation_context();
  EXPECT_EQ(
      validation.default_validation_context().match_typed_subject_alt_names(0).matcher().exact(),
      "spiffe://td.consul/ns/default/dc/dc1/svc/back");

  const auto query = listener("prepared_query:near:/run/near");
  EXPECT_EQ(query.address().pipe().mode(), 0640U);
  const auto to_query = last_filter<tcp_proxy_filter>(query.filter_chains(0));
  EXPECT_EQ(to_query.stat_prefix(), "upstream.prepared_query_near");
  EXPECT_EQ(to_query.cluster(), "near.default.dc1.query.td.consul");
  EXPECT_TRUE(built.has(resource_type::endpoints, to_query.cluster()));
  EXPECT_TRUE(warns("no such prepared query"));
  EXPECT_EQ(built.warnings().size(), 1U);
}

TEST_F(sidecar_resources, certificates_intentions_and_instances_change_no_listener_or_cluster) {
  for (const auto* protocol : {"tcp", "http", "grpc"}) {
    set_text(proxy().mutable_config(), "protocol", protocol);
    proxy().mutable_access_logs()->set_enabled(true);
    back().mutable_chain()->set_protocol(protocol);
    ASSERT_EQ(build(), "");
    auto before = built;
    merge_text(R"(roots: "ROOT-2" intentions { source_name: "a" action: "allow" })", config);
    config.mutable_intentions()->rbegin()->set_source_name(protocol);
    config.mutable_leaf()->set_cert_pem(protocol);
    merge_text(R"(spiffe_id: "spiffe://td.consul/ns/default/dc/dc1/svc/back"
                  endpoints { address: "10.0.0.2" port: 1 weight: 1 healthy: true })",
               back().mutable_targets()->at("t"));
    ASSERT_EQ(build(), "");
    for (const auto type : {resource_type::listener, resource_type::cluster, resource_type::route,
                            resource_type::secret, resource_type::endpoints}) {
      const bool is_stable = type != resource_type::secret && type != resource_type::endpoints;
      for (const auto& [name, now] : built.of(type))
        EXPECT_EQ(now.bytes == before.of(type)[name].bytes, is_stable) << name;
    }
  }
}

TEST_F(sidecar_resources, config_is_read_leniently_and_what_is_left_is_reported) {
  configure(proxy().mutable_config(), R"({"Protocol": "HTTP", "bind_port": "22000", "colour": "x",
      "bind_address": "::1", "local_request_timeout_ms": 0, "local_idle_timeout_ms": "soon",
      "max_request_headers_kb": 9000, "balance_inbound_connections": "exact_balance",
      "envoy_listener_tracing_json": "{\"secret\": ", "envoy_statsd_url": "udp://127.0.0.1:1"})");
  configure(back().mutable_definition()->mutable_config(), R"({
      "limits": [{"MaxConnections": 1, "max_connections": 7, "max_pending_requests": -1}],
      "passive_health_check": {"interval": "2s", "MaxFailures": 3, "max_ejection_percent": 101}})");
  ASSERT_EQ(build(), "");
  const auto inbound = listener("public_listener:::1:22000");
  EXPECT_TRUE(inbound.connection_balance_config().has_exact_balance());
  const auto manager = last_filter<http_manager>(inbound.filter_chains(0));
  const auto& action = manager.route_config().virtual_hosts(0).routes(0).route();
  EXPECT_TRUE(action.has_timeout() && action.timeout().seconds() == 0);
  EXPECT_FALSE(action.has_idle_timeout() || manager.has_max_request_headers_kb());
  EXPECT_TRUE(manager.tracing().has_random_sampling());
  const auto made = cluster(back_cluster);
  EXPECT_EQ(made.circuit_breakers().thresholds(0).max_connections().value(), 7U);
  EXPECT_EQ(made.outlier_detection().interval().seconds(), 2);
  EXPECT_EQ(made.outlier_detection().consecutive_5xx().value(), 3U);
  EXPECT_FALSE(made.outlier_detection().has_max_ejection_percent());
  for (const auto* key :
       {"colour", "local_idle_timeout_ms", "max_request_headers_kb", "envoy_listener_tracing_json",
        "max_pending_requests", "max_ejection_percent"})
    EXPECT_TRUE(warns(key));
  EXPECT_FALSE(warns("secret"));
  EXPECT_EQ(built.warnings().size(), 6U);
}

TEST_F(sidecar_resources, what_cannot_be_enforced_fails_the_build) {
  const auto with_extension = [&](const char* name, bool required, const char* listener) {
    proxy().clear_envoy_extensions();
    auto& extension = *proxy().add_envoy_extensions();
    extension.set_name(name);
    extension.set_required(required);
    set_text(extension.mutable_arguments(), "Listener", listener);
    return build();
  };
  EXPECT_NE(with_extension("builtin/property-override", true, ""), "");
  EXPECT_NE(with_extension("builtin/ext-authz", false, "outbound"), "");
  EXPECT_NE(with_extension("builtin/lua", false, "inbound"), "");
  EXPECT_NE(with_extension("builtin/wasm", false, ""), "");
  EXPECT_EQ(with_extension("builtin/lua", false, "outbound"), "");
  EXPECT_TRUE(warns("builtin/lua"));
  config.mutable_mesh()->mutable_tls()->mutable_outgoing()->add_cipher_suites("TLS_NULL");
  EXPECT_EQ(build(), "Envoy has no cipher suite \"TLS_NULL\"");
  set_text(proxy().mutable_config(), "bind_address", "eth0");
  EXPECT_TRUE(build().starts_with("Config key \"bind_address\""));
}

TEST_F(sidecar_resources, a_peer_without_usable_roots_is_never_verified_with_the_local_ones) {
  merge_text(R"(peer { peer: "p" trust_domain: "p.consul" roots: "no certificate" }
                spiffe_id: "spiffe://p.consul/ns/default/dc/x/svc/back")",
             back().mutable_targets()->at("t"));
  back().mutable_chain()->mutable_targets()->at("t").clear_name();
  ASSERT_EQ(build(), "");
  tls_v3::UpstreamTlsContext context;
  ASSERT_TRUE(cluster("back.default.p.external.p.consul")
                  .transport_socket()
                  .typed_config()
                  .UnpackTo(&context));
  const auto& names = context.common_tls_context()
                          .combined_validation_context()
                          .default_validation_context()
                          .match_typed_subject_alt_names();
  ASSERT_EQ(names.size(), 1);
  EXPECT_FALSE(names[0].matcher().exact().starts_with("spiffe"));
}

TEST_F(sidecar_resources, a_mesh_gateway_has_one_chain_for_all_local_services) {
  config.clear_upstreams();
  merge_text(R"(service { kind: "mesh-gateway" }
    gateway_upstreams { defaults { limits { max_connections: 9 } } } mesh_gateway {
      routes { sni: "a.default.dc1.internal.td.consul" splits { weight: 100 targets: "a" } }
      routes { sni: "a.default.default.p.external.td.consul"
               splits { weight: 90 targets: "a" } splits { weight: 10 targets: ["b", "a"] } }
      targets { key: "a" value { load_balancer { policy: "maglev" } } }
      targets { key: "b" value { endpoints { address: "b.example" port: 1 } } } })",
             config);
  ASSERT_EQ(build(), "");
  const auto gateway =
      get<listener_v3::Listener>(resource_type::listener, "default:10.0.0.1:21000");
  ASSERT_EQ(gateway.filter_chains_size(), 2);
  EXPECT_EQ(gateway.filter_chains(0).filter_chain_match().server_names(0),
            "*.default.dc1.internal.td.consul");
  envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy exported;
  ASSERT_TRUE(gateway.filter_chains(1).filters(0).typed_config().UnpackTo(&exported));
  EXPECT_EQ(exported.stat_prefix(), "mesh_gateway_local_peered.a.default.default.dc1");
  const auto& shares = exported.weighted_clusters().clusters();
  ASSERT_EQ(shares.size(), 2);
  EXPECT_EQ(shares[0].weight(), 9 * shares[1].weight());
  EXPECT_TRUE(cluster(shares[1].name()).has_cluster_type());
  EXPECT_EQ(cluster("a").lb_policy(), cluster_message::ROUND_ROBIN);
  EXPECT_EQ(cluster("a").circuit_breakers().thresholds(0).max_connections().value(), 9U);
  EXPECT_EQ(cluster("b").type(), cluster_message::LOGICAL_DNS);
}

TEST_F(sidecar_resources, failover_is_an_aggregate_and_host_names_are_resolved_by_envoy) {
  merge_text(R"(resolver { failover { targets: "s" targets: "t" } }
                load_balancer { policy: "ring_hash" ring_hash_config { maximum_ring_size: 64 } })",
             node("r"));
  merge_text(R"(chain { targets { key: "s" value { name: "spare" } } }
      targets { key: "s" value { endpoints { address: "db.example" port: 5 weight: 9 } } })",
             back());
  ASSERT_EQ(build(), "");
  envoy::extensions::clusters::aggregate::v3::ClusterConfig members;
  ASSERT_TRUE(cluster(back_cluster).cluster_type().typed_config().UnpackTo(&members));
  ASSERT_EQ(members.clusters_size(), 2);
  EXPECT_EQ(members.clusters(0), std::string("failover-target~") + back_cluster);
  const auto spare = cluster("failover-target~spare");
  EXPECT_EQ(spare.type(), cluster_message::STRICT_DNS);
  EXPECT_FALSE(built.has(resource_type::endpoints, spare.name()));
  const auto& instance = spare.load_assignment().endpoints(0).lb_endpoints(0);
  EXPECT_EQ(instance.health_status(), envoy::config::core::v3::UNHEALTHY);
  EXPECT_EQ(instance.load_balancing_weight().value(), 9U);
  EXPECT_EQ(spare.ring_hash_lb_config().minimum_ring_size().value(), 64U);
}

TEST_F(sidecar_resources, a_negative_resolver_timeout_is_unlimited_also_behind_a_splitter) {
  node("slow") = node("r");
  node("slow").mutable_resolver()->set_request_timeout(-1'000'000'000);
  node("r").mutable_resolver()->set_request_timeout(3'000'000'000);
  merge_text(R"(splits { weight: 50 next_node: "slow" } splits { weight: 50 next_node: "r" })",
             node("splitter"));
  for (const auto* start : {"slow", "splitter"}) {
    route_v3::RouteAction action;
    set_route_action(back(), start, action);
    EXPECT_TRUE(action.has_timeout()) << start;
    EXPECT_EQ(action.timeout().ShortDebugString(), "") << start;
  }
}

TEST_F(sidecar_resources, a_route_that_envoy_would_reject_is_left_out_alone) {
  back().mutable_chain()->set_protocol("http");
  back().mutable_chain()->set_start_node("router");
  node("r").mutable_resolver()->set_request_timeout(3'000'000'000);
  merge_text(R"(routes { next_node: "r" definition { match { http { path_regex: "(" } } } }
      routes { next_node: "r" definition { match { http { path_prefix: "/stream" } } destination {
        request_timeout: -1 request_headers { set { key: "Host" value: "x" } remove: ":path" } } } }
      routes { next_node: "r" })",
             node("router"));
  ASSERT_EQ(build(), "");
  const auto host =
      get<route_v3::RouteConfiguration>(resource_type::route, "back").virtual_hosts(0);
  ASSERT_EQ(host.routes_size(), 2);
  const auto& stream = host.routes(0);
  EXPECT_TRUE(stream.route().has_timeout() && stream.route().timeout().seconds() == 0);
  EXPECT_EQ(stream.request_headers_to_add_size() + stream.request_headers_to_remove_size(), 0);
  EXPECT_EQ(host.routes(1).route().timeout().seconds(), 3);
  EXPECT_TRUE(warns("Route[0] is left out") && warns("\"Host\"") && warns("\":path\""));
  EXPECT_EQ(values::escape_stray_percents("5% %% %REQ(a?b):3% %C3%A9 %HOSTNAME%"),
            "5%% %% %REQ(a?b):3% %%C3%%A9 %HOSTNAME%");
}

TEST_F(sidecar_resources, only_redirected_traffic_and_the_agents_checks_pass_without_mtls) {
  merge_text(R"(mutual_tls_mode: "permissive" expose {
      paths { path: "/health/z" listener_port: 21500 local_path_port: 8080 parsed_from_check: true }
      paths { path: "/rpc" listener_port: 21501 local_path_port: 8080 protocol: "http2" }
      paths { path: "/clash" listener_port: 21000 local_path_port: 8080 } })",
             proxy());
  config.set_agent_address("10.0.0.9");
  ASSERT_EQ(build(), "");
  EXPECT_EQ(listener(front_listener).filter_chains_size(), 1);
  EXPECT_TRUE(warns("permissive has no effect") && warns("\"/clash\" is not exposed"));
  const auto check = listener("exposed_path_healthz:10.0.0.1:21500").filter_chains(0);
  const auto& sources = check.filter_chain_match().source_prefix_ranges();
  ASSERT_EQ(sources.size(), 2);
  EXPECT_EQ(sources[0].address_prefix() + " " + sources[1].address_prefix(), "127.0.0.0 10.0.0.9");
  EXPECT_EQ(cluster("exposed_cluster_8080").typed_extension_protocol_options_size(), 1);

  proxy().set_mode("transparent");
  ASSERT_EQ(build(), "");
  const auto chains = listener(front_listener).filter_chains();
  ASSERT_EQ(chains.size(), 2);
  EXPECT_TRUE(chains[0].has_transport_socket());
  EXPECT_EQ(chains[1].filter_chain_match().destination_port().value(), 8080U);
}

constexpr const char* custom_address =
    R"("address": {"socket_address": {"address": "10.0.0.1", "port_value": 1}},)";

std::string custom_http_chain(const std::string& fields) {
  return R"({"transport_socket": {"name": "raw_buffer"}, "filters": [{"name": "h", "typed_config": {
      "@type": "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
      "normalize_path": false, "server_name": "kept", "http_filters": [{"name": "router"}],)" +
         fields + "}}]}";
}

TEST_F(sidecar_resources, a_custom_public_listener_is_protected_on_every_chain) {
  set_text(proxy().mutable_config(), "protocol", "http");
  set_public_listener(custom_address +
                      std::string(R"("filter_chains": [{"filters": [{"name": "echo"}]}],
                                      "default_filter_chain":)") +
                      custom_http_chain(R"("route_config": {}, "upgrade_configs": [
                             {"upgrade_type": "websocket", "filters": [{"name": "router"}]}])"));
  ASSERT_EQ(build(), "");
  const auto mine = listener("mine");
  for (const auto& chain : {mine.filter_chains(0), mine.default_filter_chain()}) {
    tls_v3::DownstreamTlsContext tls;
    ASSERT_TRUE(chain.transport_socket().typed_config().UnpackTo(&tls));
    EXPECT_TRUE(tls.require_client_certificate().value());
  }
  EXPECT_TRUE(built.has(resource_type::extension, mine.filter_chains(0).filters(0).name()));
  const auto manager = last_filter<http_manager>(mine.default_filter_chain());
  EXPECT_TRUE(manager.normalize_path().value());
  EXPECT_NE(serialized(manager).find("kept"), std::string::npos);
  EXPECT_TRUE(built.has(resource_type::extension, manager.http_filters(0).name()));
  EXPECT_EQ(manager.upgrade_configs(0).filters_size(), manager.http_filters_size());

  const auto override_of_guard =
      R"("route_config": {"virtual_hosts": [{"routes": [{"typed_per_filter_config": {")" +
      manager.http_filters(0).name() +
      R"(": {"@type": "type.googleapis.com/envoy.config.route.v3.FilterConfig", "disabled": true}}}]}]})";
  const std::string chains = custom_address + std::string(R"("filter_chains": [)");
  for (const auto& [fields, why] : std::initializer_list<std::pair<std::string, const char*>>{
           {chains + custom_http_chain(override_of_guard) + "]", "a route overrides"},
           {chains + custom_http_chain(R"("rds": {"config_source": {"path_config_source": {}}})") +
                "]",
            "another source"},
           {chains + "]", "must list its filter chains"},
           {chains + R"({}], "fcds_config": {})", "must list its filter chains"},
           {chains + R"({"filtres": []}])", "filtres"},
           {R"("address": {"socket_address": {"protocol": "UDP"}}, "filter_chains": [{}])",
            "UDP"}}) {
    set_public_listener(fields);
    const auto refusal = build();
    EXPECT_NE(refusal.find(why), std::string::npos) << why << ": " << refusal;
  }
}

TEST_F(sidecar_resources, a_custom_cluster_gets_mtls_and_endpoints_unless_a_chain_applies) {
  const std::string start = R"({"@type": "type.googleapis.com/envoy.config.cluster.v3.Cluster",
      "name": "mine", "type": "EDS", "eds_cluster_config": {"eds_config": {"ads": {}}})";
  auto* settings = back().mutable_definition()->mutable_config();
  set_text(settings, "envoy_cluster_json", start + "}");
  ASSERT_EQ(build(), "");
  EXPECT_EQ(cluster("mine").transport_socket().name(), "tls");
  EXPECT_TRUE(built.has(resource_type::endpoints, "mine"));
  EXPECT_EQ(cluster_name_of(back()), "mine");

  back().mutable_chain()->set_default_(false);
  ASSERT_EQ(build(), "");
  EXPECT_TRUE(warns("envoy_cluster_json is ignored") &&
              built.has(resource_type::cluster, back_cluster));

  back().mutable_chain()->set_default_(true);
  set_text(settings, "envoy_cluster_json",
           start + R"(, "transport_socket_matches": [{"name": "x"}]})");
  set_text(settings, "envoy_listener_json", start + "}");
  ASSERT_EQ(build(), "");
  EXPECT_TRUE(warns("would bypass mTLS") &&
              warns("must be type.googleapis.com/envoy.config.listener"));
  EXPECT_EQ(built.of(resource_type::listener).size(), 1U);
}

}  // namespace
}  // namespace troupe::gateway::xds
