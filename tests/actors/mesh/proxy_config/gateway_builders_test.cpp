#include <map>
#include <memory>
#include <string>
#include <variant>

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "actors/mesh/proxy_config/config_builder.hpp"
#include "messages/ca/ingress_names.hpp"

namespace troupe::actors::proxy_config {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

template <class Message>
Message from_text(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

// Responses by a short name of their request, such as "leaf/db". Any other is on its way.
class given_inputs final : public watch_source {
 public:
  given_inputs() {
    set<m::CaRoots>("roots", "trust_domain: 't.consul' roots { root_cert: 'root' }");
    set<m::ConfigEntries>("mesh/", "");
    set<m::ConfigEntries>("service-defaults/own", "");
    grant("own");
  }

  template <class Response>
  void set(const std::string& name, const std::string& text) {
    responses_[name] = std::make_unique<Response>(from_text<Response>(text));
  }
  void fail(const std::string& name, m::errc code) {
    responses_.erase(name);
    failures_[name] = {code, "it failed"};
  }
  void grant(const std::string& service) {
    set<m::LeafCertificate>("leaf/" + service, "private_key_pem: 'key'");
    set<m::IntentionMatches>("intentions/" + service, "matches {}");
    set<m::ServiceConfigEntries>("defaults/" + service, "");
    set<m::ConfigEntries>("service-resolver/" + service, "");
    set<m::PeerTrustBundles>("peers/" + service, "");
  }
  void set_upstream(const std::string& name, const std::string& instances) {
    set<m::DiscoveryChains>(
        "chain/" + name,
        "chain { start_node: 'r' nodes { key: 'r' value { resolver { target: 't' } } } "
        "targets { key: 't' value { datacenter: 'dc1' service: '" +
            name + "' } } }");
    set<m::ServiceHealth>("health/" + name, instances);
  }

  m::result<m::ProxyConfig> build(const std::string& record,
                                  const m::ProxyConfig* previous = nullptr) {
    return build_config(from_text<m::NodeService>("service: 'own' " + record),
                        {"dc1", "n1", false, {"corp.", ""}}, previous, *this);
  }

  m::IngressLeafQuery ingress_leaf;

 private:
  static std::string name_of(const m::CaRootsQuery& /*query*/) { return "roots"; }
  static std::string name_of(const m::LeafQuery& query) { return "leaf/" + query.service(); }
  static std::string name_of(const m::IntentionMatchQuery& query) {
    return "intentions/" + query.names(0);
  }
  static std::string name_of(const m::ConfigEntriesQuery& query) {
    return query.kind() + "/" + query.name();
  }
  static std::string name_of(const m::ServiceConfigQuery& query) {
    return "defaults/" + query.service();
  }
  static std::string name_of(const m::DiscoveryChainQuery& query) {
    return "chain/" + query.service();
  }
  static std::string name_of(const m::ServiceHealthQuery& query) {
    return "health/" + query.selection().service() + query.options().filter();
  }
  static std::string name_of(const m::PeerTrustQuery& query) {
    return query.has_peer() ? "peer/" + query.peer() : "peers/" + query.exported_service();
  }
  static std::string name_of(const m::MeshGatewaysQuery& query) {
    return "gateways/" + query.context().datacenter();
  }
  static std::string name_of(const google::protobuf::Message& query) {
    return query.GetDescriptor()->name();
  }

  watched<google::protobuf::Message> look_up(watch_request request) override {
    if (const auto* query = std::get_if<m::IngressLeafQuery>(&request))
      ingress_leaf = *query;
    const auto name = std::visit([](const auto& query) { return name_of(query); }, request);
    return {responses_[name].get(), failures_.contains(name) ? &failures_[name] : nullptr};
  }

  std::map<std::string, std::unique_ptr<google::protobuf::Message>> responses_;
  std::map<std::string, m::failure> failures_;
};

constexpr auto terminating_record = "kind: 'terminating-gateway'";
constexpr auto ingress_record = "kind: 'ingress-gateway'";
constexpr auto transparent_record =
    "kind: 'connect-proxy' proxy { destination_service_name: 'own' mode: 'transparent' }";

TEST(terminating_inputs, a_new_service_delays_no_deny_and_a_denied_one_loses_its_key) {
  given_inputs inputs;
  inputs.set<m::ConfigEntries>("terminating-gateway/own",
                               "entries { terminating_gateway { services { name: 'a' } } }");
  inputs.grant("a");
  EXPECT_NE(inputs.build(terminating_record)->awaited(), "")
      << "the first configuration waits for instances";
  inputs.set<m::ServiceHealth>("health/a", "instances { service { address: '10.0.0.1' port: 1 } }");
  const auto first = *inputs.build(terminating_record);

  inputs.set<m::ConfigEntries>(
      "terminating-gateway/own",
      "entries { terminating_gateway { services { name: 'a' } services { name: 'b' } } }");
  inputs.set<m::IntentionMatches>("intentions/a", "matches { intentions { action: 'deny' } }");
  inputs.set<m::ConfigEntries>("service-resolver/a",
                               "entries { service_resolver { default_subset: 'v1' subsets { key: "
                               "'v1' value { filter: '?v1' } } } }");
  const auto second = *inputs.build(terminating_record, &first);
  EXPECT_EQ(second.terminated(0).intentions_size(), 1);
  EXPECT_EQ(second.terminated(0).subsets().at("").endpoints_size(), 1);
  EXPECT_EQ(second.terminated(0).subsets().at("v1").sni(), "v1.a.default.dc1.internal.t.consul");
  EXPECT_THAT(second.terminated(1).problem(), HasSubstr("waiting"));

  inputs.fail("intentions/a", m::errc::forbidden);
  const auto third = *inputs.build(terminating_record, &second);
  EXPECT_THAT(third.terminated(0).problem(), HasSubstr("it failed"));
  EXPECT_FALSE(third.terminated(0).has_leaf());
}

TEST(terminating_inputs, the_first_configuration_waits_out_a_rate_limit_but_not_a_denial) {
  given_inputs inputs;
  inputs.set<m::ConfigEntries>("terminating-gateway/own",
                               "entries { terminating_gateway { services { name: 'a' } } }");
  inputs.grant("a");
  inputs.fail("leaf/a", m::errc::too_many_requests);
  EXPECT_NE(inputs.build(terminating_record)->awaited(), "");
  inputs.fail("leaf/a", m::errc::forbidden);
  EXPECT_EQ(inputs.build(terminating_record)->awaited(), "");
}

TEST(ingress_inputs, the_certificate_has_the_hosts_of_tls_listeners_and_no_name_of_a_node) {
  given_inputs inputs;
  inputs.set<m::ConfigEntries>("ingress-gateway/own", R"(entries { ingress_gateway {
      listeners { port: 1 services { name: 'a' hosts: 'plain.example' } }
      listeners { port: 2 tls { enabled: true } services { name: 'a' hosts: [
          'A.example:2', 'server.example.com', '10.0.0.1', 'localhost', 'Server.dc2.corp.', '*.dc2.corp',
          'n1.client.dc2.corp', '*.server.dc2.consul', 'server.dc1.other'] } } } })");
  inputs.set_upstream("a", "");
  inputs.set<m::LeafCertificate>("IngressLeafQuery", "serial_number: '1'");
  const auto first = *inputs.build(ingress_record);
  EXPECT_THAT(inputs.ingress_leaf.names(), ElementsAre("*.ingress.corp", "*.ingress.dc1.corp",
                                                       "a.example", "server.example.com"));
  EXPECT_EQ(first.upstreams_size(), 1);

  inputs.fail("IngressLeafQuery", m::errc::no_leader);
  EXPECT_EQ(inputs.build(ingress_record, &first)->ingress_leaf().serial_number(), "1");
}

TEST(ingress_inputs, a_service_keeps_its_instances_between_its_name_and_a_wildcard) {
  given_inputs inputs;
  inputs.set_upstream("web", "instances { service { address: '10.0.0.1' port: 1 } }");
  std::optional<m::ProxyConfig> config;
  // The entry and its links arrive separately. An empty text: the links are still unknown.
  for (const auto& [name, links] :
       std::vector<std::pair<std::string, std::string>>{{"web", ""},
                                                        {"*", ""},
                                                        {"*", "false"},
                                                        {"*", "true"},
                                                        {"*", "false"},
                                                        {"web", "true"}}) {
    SCOPED_TRACE(name + " " + links);
    inputs.set<m::ConfigEntries>(
        "ingress-gateway/own",
        "entries { ingress_gateway { listeners { port: 1 protocol: 'http' services { name: '" +
            name + "' } } } }");
    if (!links.empty())
      inputs.set<m::GatewayServices>(
          "GatewayServicesQuery",
          "services { service { name: 'web' } port: 1 protocol: 'http' from_wildcard: " + links +
              " }");
    config = *inputs.build(ingress_record, config ? &*config : nullptr);
    ASSERT_EQ(config->ingress().listeners(0).services_size(), 1);
    ASSERT_EQ(config->upstreams_size(), 1);
    EXPECT_EQ(config->upstreams(0).targets().at("t").endpoints_size(), 1);
  }
}

TEST(ingress_names, a_server_grants_only_what_the_entry_has) {
  using m::certificates::check_ingress_names;
  auto gateway = from_text<m::IngressGateway>("listeners { services { hosts: 'a.example' } }");
  EXPECT_FALSE(check_ingress_names(gateway, {"*.ingress.consul"}));
  gateway.mutable_tls()->set_enabled(true);
  EXPECT_TRUE(check_ingress_names(gateway, {"*.ingress.consul", "a.example"}));
  EXPECT_FALSE(check_ingress_names(gateway, {"*.ingress.consul", "b.example"}));
  EXPECT_FALSE(check_ingress_names(gateway, {"*.ingress.consul:1"}));
  EXPECT_TRUE(m::certificates::is_node_name("*.ingress.consul", {"consul"}, {"dc1", "ingress"}));
}

TEST(transparent_inputs, each_address_has_one_upstream) {
  given_inputs inputs;
  inputs.set<m::ImpliedUpstreams>("ImpliedUpstreamsQuery",
                                  "upstreams { name: 'a' } upstreams { name: 'b' "
                                  "virtual_addresses: ['240.0.0.2', '10.1.0.1'] }");
  const auto instance = [](int index, const std::string& tagged) {
    return "instances { service { address: '10.0.0.1' port: 1 modify_index: " +
           std::to_string(index) +
           " proxy { transparent_proxy { dialed_directly: true } } "
           "tagged_addresses { key: 'virtual' value { address: '" +
           tagged + "' } } } }";
  };
  inputs.set_upstream("a",
                      instance(9, "10.1.0.1") + instance(1, "240.0.0.9") + instance(1, "10.2.0.1"));
  inputs.set_upstream("b", instance(5, "::ffff:10.2.0.1"));
  const auto config = *inputs.build(transparent_record);
  EXPECT_THAT(config.upstreams(0).virtual_addresses(), ElementsAre("10.2.0.1"));
  EXPECT_THAT(config.upstreams(1).virtual_addresses(), ElementsAre("240.0.0.2", "10.1.0.1"));
  EXPECT_EQ(config.upstreams(0).targets().at("t").dialed_directly_size(), 1);
  EXPECT_THAT(config.upstreams(1).targets().at("t").dialed_directly(), IsEmpty());
  EXPECT_EQ(config.warnings_size(), 2);
}

TEST(transparent_inputs, older_servers_are_reported) {
  given_inputs inputs;
  EXPECT_NE(inputs.build(transparent_record)->awaited(), "");
  inputs.fail("ImpliedUpstreamsQuery", m::errc::unknown_request);
  EXPECT_THAT(inputs.build(transparent_record)->warnings(), ElementsAre(HasSubstr("0.10.0")));
}

std::string gateway_at(const std::string& lan, const std::string& wan,
                       const std::string& status = "passing") {
  return "instances { checks { status: '" + status + "' } service { address: '" + lan +
         "' port: 1 tagged_addresses { key: 'wan' value { address: '" + wan + "' port: 2 } } } }";
}

std::string dialed(const m::ProxyTarget& target) {
  std::string text;
  for (const auto& each : target.endpoints())
    text += each.address() + ":" + std::to_string(each.port()) + (each.healthy() ? " " : "! ");
  return text + target.problem();
}

TEST(remote_targets, gateways_replace_the_instances_and_share_their_health) {
  given_inputs inputs;
  const auto in_mode = [&inputs](const std::string& mode) {
    inputs.set<m::DiscoveryChains>(
        "chain/db",
        "chain { start_node: 'r' nodes { key: 'r' value { resolver { target: 't' } } } targets { "
        "key: 't' value { datacenter: 'dc2' service: 'db' mesh_gateway { mode: '" +
            mode + "' } } } }");
    const auto built = inputs.build(
        "kind: 'connect-proxy' proxy { destination_service_name: 'own' upstreams { "
        "destination_name: 'db' } }");
    return built->awaited().empty() ? dialed(built->upstreams(0).targets().at("t")) : "incomplete";
  };
  inputs.set<m::ServiceHealth>("health/db", gateway_at("db", "db.wan"));
  EXPECT_EQ(in_mode("none"), "db.wan:2 ");
  EXPECT_EQ(in_mode("remote"), "incomplete");
  inputs.fail("gateways/dc2", m::errc::unavailable);
  EXPECT_THAT(in_mode("remote"), testing::StartsWith("the mesh gateways of dc2: "));
  EXPECT_THAT(in_mode("nearby"), testing::StartsWith("the mesh gateway mode"));
  inputs.set<m::ServiceHealth>("gateways/dc1", gateway_at("near", "near.wan"));
  inputs.set<m::ServiceHealth>("gateways/dc2", gateway_at("far", "far.wan"));
  EXPECT_EQ(in_mode("remote"), "far.wan:2 ");
  EXPECT_EQ(in_mode("local"), "near:1 ");
  inputs.set<m::ServiceHealth>("gateways/dc2", gateway_at("far", "far.wan", "critical"));
  EXPECT_EQ(in_mode("local"), "near:1! ");
  inputs.set<m::ServiceHealth>("gateways/dc2", gateway_at("far", "far.wan"));
  inputs.set<m::ServiceHealth>("health/db", gateway_at("db", "db.wan", "critical"));
  EXPECT_EQ(in_mode("local"), "near:1! ");
  EXPECT_EQ(in_mode("remote"), "far.wan:2! ");
}

TEST(remote_targets, a_query_whose_failover_is_unreachable_keeps_only_remote_instances) {
  constexpr auto record =
      "kind: 'connect-proxy' proxy { destination_service_name: 'own' upstreams { destination_type: "
      "'prepared_query' destination_name: 'q' } }";
  for (const std::string datacenter : {"dc1", "dc2"}) {
    given_inputs inputs;
    inputs.set<m::PreparedQueryResult>(
        "PreparedQueryExecute",
        "known: true datacenter: '" + datacenter + "' " + gateway_at("db", "db"));
    const auto first = *inputs.build(record);
    inputs.set<m::PreparedQueryResult>("PreparedQueryExecute",
                                       "known: true meta { failover_failed: true }");
    const auto target = inputs.build(record, &first)->upstreams(0).targets().begin()->second;
    EXPECT_EQ(target.endpoints().empty(), datacenter == "dc1");
    EXPECT_FALSE(target.unknown());
    EXPECT_TRUE(inputs.build(record)->upstreams(0).targets().begin()->second.unknown());
  }
}

TEST(remote_targets, a_peer_names_only_its_own_services_and_claims_no_address) {
  given_inputs inputs;
  inputs.set<m::ImpliedUpstreams>(
      "ImpliedUpstreamsQuery", "upstreams { name: 'db' peer: 'p' virtual_addresses: '240.0.0.7' }");
  inputs.set<m::PeerTrustBundles>("peer/p", "");
  EXPECT_THAT(dialed(inputs.build(transparent_record)->upstreams(0).targets().begin()->second),
              HasSubstr("no peering"));
  inputs.set<m::PeerTrustBundles>("peer/p",
                                  "bundles { peer: 'p' trust_domain: 'p.consul' roots: 'r' }");
  inputs.set<m::ServiceHealth>("health/db", R"(
      instances { service { address: 'evil' port: 1 connect { peer_meta {
        sni: 'db.default.dc1.internal.t.consul' spiffe_id: 'spiffe://p.consul/ns/default/dc/x/svc/a' } } } }
      instances { service { address: 'far' port: 1
        tagged_addresses { key: 'virtual' value { address: '10.0.0.1' } }
        connect { peer_meta { sni: 'db.default.default.us.external.p.consul' protocol: 'http'
          spiffe_id: ['spiffe://t.consul/ns/default/dc/dc1/svc/db', 'spiffe://p.consul/ns/default/dc/x/svc/db'] } } } })");
  const auto config = *inputs.build(transparent_record);
  const auto& target = config.upstreams(0).targets().at("db.default.default.external.p");
  EXPECT_EQ(dialed(target), "far:1 ");
  EXPECT_EQ(target.spiffe_id(), "spiffe://p.consul/ns/default/dc/x/svc/db");
  EXPECT_THAT(target.other_spiffe_ids(), IsEmpty());
  EXPECT_THAT(config.upstreams(0).virtual_addresses(), ElementsAre("240.0.0.7"));
  inputs.set<m::ServiceHealth>("health/db", "");
  EXPECT_EQ(inputs.build(transparent_record, &config)->upstreams(0).protocol(), "http");
}

TEST(mesh_gateway_inputs, no_route_leads_back_to_a_local_gateway) {
  given_inputs inputs;
  inputs.set<m::Datacenters>("DatacentersQuery", "names: ['dc1', 'dc2', 'dc3']");
  inputs.set<m::ServiceHealth>("gateways/dc1", gateway_at("near", "near.wan"));
  inputs.set<m::ServiceHealth>(
      "gateways/dc2",
      gateway_at("far", "far.wan") + "instances { service { address: 'near' port: 1 } }");
  inputs.set<m::MeshRoutes>("MeshRoutesQuery", R"(
      services { name: 'Db' } services { name: '*' }
      exports { service: 'Db' peers: 'p' splits { weight: 100 targets: 'db.default.dc1.internal.t.consul' } }
      exports { service: 'elsewhere' peers: 'p' }
      imports { peer: 'p' trust_domain: 'p.consul' services: 'web' })");
  inputs.set<m::MeshEndpoints>("MeshEndpointsQuery", R"(
      targets { endpoints { address: 'db' port: 1 healthy: true } }
      targets { is_imported: true imported_sni: 'web.external.p.consul' endpoints { address: 'near.wan' port: 2 } })");
  const auto config = *inputs.build("kind: 'mesh-gateway'");
  std::map<std::string, std::string> routes;
  for (const auto& route : config.mesh_gateway().routes())
    routes[route.sni()] = dialed(config.mesh_gateway().targets().at(route.splits(0).targets(0)));
  using testing::Pair;
  using testing::StartsWith;
  EXPECT_THAT(
      routes,
      ElementsAre(Pair("*.dc2.internal.t.consul", StartsWith("far.wan:2 near:1 is left out")),
                  Pair("*.dc3.internal.t.consul", StartsWith("waiting")),
                  Pair("db.default.dc1.internal.t.consul", "db:1 "),
                  Pair("db.default.default.p.external.t.consul", "db:1 "),
                  Pair("web.external.p.consul", StartsWith("near.wan:2 is left out"))));
  EXPECT_THAT(config.warnings(), ElementsAre(HasSubstr("elsewhere")));
  EXPECT_FALSE(config.has_leaf());
}

TEST(mesh_gateway_inputs, an_older_server_may_have_exported_anything_to_its_peers) {
  given_inputs inputs;
  inputs.set<m::Datacenters>("DatacentersQuery", "names: 'dc1'");
  inputs.set<m::ServiceHealth>("gateways/dc1", "");
  const auto peered_with = [&](const std::string& more) {
    inputs.set<m::MeshRoutes>("MeshRoutesQuery", "imports { peer: 'p' trust_domain: 'p' }" + more);
    return inputs.build("kind: 'mesh-gateway'")->mesh_gateway().peered_snis();
  };
  EXPECT_THAT(peered_with(""),
              ElementsAre("*.default.default.p.external.t.consul", "*.external.p"));
  EXPECT_THAT(peered_with("lists_exported_snis: true"), ElementsAre("*.external.p"));
}

TEST(mesh_gateway_inputs, a_datacenter_that_the_servers_forget_keeps_its_gateways) {
  given_inputs inputs;
  inputs.set<m::Datacenters>("DatacentersQuery", "names: ['dc1', 'dc2', 'dc3']");
  inputs.set<m::ServiceHealth>("gateways/dc1", "");
  inputs.set<m::ServiceHealth>("gateways/dc2", gateway_at("far", "far.wan"));
  inputs.set<m::MeshRoutes>("MeshRoutesQuery", "");
  const auto before = *inputs.build("kind: 'mesh-gateway'");
  inputs.set<m::Datacenters>("DatacentersQuery", "names: 'dc1'");
  const auto after = inputs.build("kind: 'mesh-gateway'", &before)->mesh_gateway();
  ASSERT_EQ(after.routes_size(), 1);
  EXPECT_EQ(dialed(after.targets().at("dc2.internal.t.consul")), "far.wan:2 ");
}

}  // namespace
}  // namespace troupe::actors::proxy_config
