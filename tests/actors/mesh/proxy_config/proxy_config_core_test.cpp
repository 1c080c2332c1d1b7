#include "actors/mesh/proxy_config/proxy_config_core.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include <gtest/gtest.h>

#include "messages/error_reason.hpp"

namespace troupe::actors::proxy_config {
namespace {

using namespace std::chrono_literals;

m::NodeService proxy_of(const std::string& service, const std::string& upstream = {}) {
  m::NodeService record;
  record.set_kind("connect-proxy");
  record.set_id(service + "-proxy");
  record.mutable_proxy()->set_destination_service_name(service);
  if (!upstream.empty())
    record.mutable_proxy()->add_upstreams()->set_destination_name(upstream);
  return record;
}

m::DiscoveryChains chain_to(const std::string& service) {
  m::DiscoveryChains compiled;
  auto& chain = *compiled.mutable_chain();
  chain.set_start_node("resolver");
  (*chain.mutable_nodes())["resolver"].mutable_resolver()->set_target(service);
  auto& target = (*chain.mutable_targets())[service];
  target.set_service(service);
  target.set_datacenter("dc1");
  return compiled;
}

m::DiscoveryChains chain_with_failover(const std::string& service, const std::string& datacenter) {
  auto compiled = chain_to(service);
  auto& chain = *compiled.mutable_chain();
  chain.mutable_nodes()
      ->at("resolver")
      .mutable_resolver()
      ->mutable_failover()
      ->add_targets("spare");
  auto& target = (*chain.mutable_targets())["spare"];
  target.set_service("spare");
  target.set_datacenter(datacenter);
  return compiled;
}

m::IntentionMatches denying(const std::string& source) {
  m::IntentionMatches found;
  auto& rule = *found.add_matches()->add_intentions();
  rule.set_source_name(source);
  rule.set_action("deny");
  return found;
}

m::CheckServiceNode& add_instance(m::ServiceHealth& health, int port, const char* status) {
  auto& instance = *health.add_instances();
  instance.mutable_node()->set_address("10.0.0.1");
  instance.mutable_service()->set_port(port);
  instance.add_checks()->set_status(status);
  return instance;
}

class proxy_config_test : public testing::Test {
 protected:
  void settle() {
    core.run(now);
    for (auto& fetch : core.watches().take_fetches())
      open[fetch.id] = std::move(fetch.request);
    for (const auto& ended : core.watches().take_cancelled())
      open.erase(ended.id);
    for (auto& [id, config, patch] : core.take_responses()) {
      responses.insert_or_assign(id, std::move(config));
      patches[id] = std::move(patch);
    }
  }

  query_id ask(const m::NodeService& record, const std::string& version = {}) {
    core.ask({++last_id, "token", "", record, version, now + 5min, false, true}, now);
    settle();
    return last_id;
  }

  template <class Query>
  std::vector<watch_id> open_of() const {
    std::vector<watch_id> ids;
    for (const auto& [id, request] : open) {
      if (std::holds_alternative<Query>(request))
        ids.push_back(id);
    }
    return ids;
  }

  template <class Response>
  void respond(watch_id id, Response response) {
    open.erase(id);
    core.watches().on_response(
        id, {std::make_shared<const Response>(std::move(response)), {1, 0, 7}}, now);
    settle();
  }
  template <class Query, class Response>
  void respond_to_all(const Response& response) {
    for (const auto id : open_of<Query>())
      respond(id, response);
  }
  template <class Query>
  void fail_all(const m::failure& why) {
    for (const auto id : open_of<Query>()) {
      open.erase(id);
      core.watches().on_failure(id, why, now);
    }
    settle();
  }

  void supply_instance_of(const std::string& service) {
    m::ServiceHealth health;
    add_instance(health, 1, "passing");
    for (const auto id : open_of<m::ServiceHealthQuery>()) {
      if (std::get<m::ServiceHealthQuery>(open.at(id)).selection().service() == service)
        return respond(id, health);
    }
    ADD_FAILURE() << service << " is not watched";
  }

  void supply_security() {
    m::CaRoots roots;
    roots.set_trust_domain("t.consul");
    roots.add_roots()->set_root_cert("root");
    m::IntentionMatches none;
    none.add_matches();
    respond_to_all<m::CaRootsQuery>(roots);
    respond_to_all<m::LeafQuery>(m::LeafCertificate());
    respond_to_all<m::ConfigEntriesQuery>(m::ConfigEntries());
    respond_to_all<m::PeerTrustQuery>(m::PeerTrustBundles());
    respond_to_all<m::IntentionMatchQuery>(none);
  }

  // Of web, whose upstream db has these instances.
  config_ptr complete(const m::ServiceHealth& health) {
    const auto id = ask(proxy_of("web", "db"));
    supply_security();
    respond_to_all<m::DiscoveryChainQuery>(chain_to("db"));
    EXPECT_FALSE(responses.contains(id)) << "the first configuration waits for its upstreams";
    respond_to_all<m::ServiceHealthQuery>(health);
    return *responses.at(id);
  }

 public:
  proxy_config_core core{{"dc1", "n1", false}, 1};
  time_point now{1h};
  std::map<watch_id, watch_request> open;
  std::map<query_id, m::result<config_ptr>> responses;
  std::map<query_id, std::optional<m::ProxyPatch>> patches;
  query_id last_id = 0;
};

TEST_F(proxy_config_test, a_run_builds_a_batch_and_every_proxy_gets_its_turn) {
  constexpr auto count = 3 * proxy_config_core::builds_per_run;
  for (std::size_t i = 0; i < count; ++i)
    ask(proxy_of("s" + std::to_string(i), "db"));
  supply_security();
  respond_to_all<m::DiscoveryChainQuery>(chain_to("db"));
  respond_to_all<m::ServiceHealthQuery>(m::ServiceHealth());
  while (core.has_work())
    settle();
  ASSERT_EQ(responses.size(), count);
  for (std::size_t i = 0; i < count; ++i)
    ask(proxy_of("s" + std::to_string(i), "db"), (*responses.at(i + 1))->version());
  responses.clear();
  // All of them are outdated again before each run.
  for (int run = 1; run <= 3; ++run) {
    m::ServiceHealth health;
    add_instance(health, run, "passing");
    respond_to_all<m::ServiceHealthQuery>(health);
    EXPECT_EQ(responses.size(), run * proxy_config_core::builds_per_run);
  }
}

TEST_F(proxy_config_test, endpoints_have_the_weight_of_their_health) {
  m::ServiceHealth health;
  add_instance(health, 4, "critical");
  for (const auto& [port, status, when_warning] :
       {std::tuple(1, "passing", 2), std::tuple(2, "warning", 2), std::tuple(3, "warning", 0)}) {
    auto& weights = *add_instance(health, port, status).mutable_service()->mutable_weights();
    weights.set_passing(9);
    weights.set_warning(when_warning);
  }
  const auto config = complete(health);
  const auto& target = config->upstreams(0).targets().at("db");
  EXPECT_EQ(target.spiffe_id(), "spiffe://t.consul/ns/default/dc/dc1/svc/db");
  std::string seen;
  for (const auto& each : target.endpoints())
    seen += each.address() + ":" + std::to_string(each.port()) + "=" +
            (each.healthy() ? std::to_string(each.weight()) : "down") + " ";
  EXPECT_EQ(seen, "10.0.0.1:1=9 10.0.0.1:2=2 10.0.0.1:3=down 10.0.0.1:4=down ");
}

TEST_F(proxy_config_test, a_deny_does_not_wait_for_an_upstream_that_is_being_redirected) {
  m::ServiceHealth health;
  add_instance(health, 1, "passing");
  const auto poll = ask(proxy_of("web", "db"), complete(health)->version());
  respond_to_all<m::DiscoveryChainQuery>(chain_to("db2"));
  EXPECT_FALSE(responses.contains(poll));
  respond_to_all<m::IntentionMatchQuery>(denying("edge"));
  const auto config = *responses.at(poll);
  EXPECT_EQ(config->intentions_size(), 1);
  EXPECT_EQ(config->upstreams(0).targets().at("db").endpoints_size(), 1);
}

TEST_F(proxy_config_test, the_first_configuration_has_the_instances_of_a_failover_target) {
  const auto id = ask(proxy_of("web", "db"));
  supply_security();
  respond_to_all<m::DiscoveryChainQuery>(chain_with_failover("db", "dc1"));
  supply_instance_of("db");
  now += proxy_config_core::datacenters_wait;
  settle();
  supply_instance_of("spare");
  EXPECT_EQ((*responses.at(id))->upstreams(0).targets().at("spare").endpoints_size(), 1);
}

TEST_F(proxy_config_test, a_redirect_waits_for_its_failover_target) {
  const auto poll = ask(proxy_of("web", "db"), complete({})->version());
  respond_to_all<m::DiscoveryChainQuery>(chain_with_failover("db2", "dc1"));
  supply_instance_of("db2");
  supply_instance_of("spare");
  EXPECT_EQ((*responses.at(poll))->upstreams(0).targets().at("spare").endpoints_size(), 1);
}

TEST_F(proxy_config_test, the_first_configuration_waits_briefly_for_a_remote_failover_target) {
  const auto id = ask(proxy_of("web", "db"));
  supply_security();
  respond_to_all<m::DiscoveryChainQuery>(chain_with_failover("db", "dc2"));
  supply_instance_of("db");
  EXPECT_FALSE(responses.contains(id));
  now += proxy_config_core::datacenters_wait;
  settle();
  EXPECT_EQ((*responses.at(id))->upstreams(0).targets().at("db").endpoints_size(), 1);
}

TEST_F(proxy_config_test, an_outage_changes_nothing_and_a_denial_ends_the_configuration) {
  const auto poll = ask(proxy_of("web", "db"), complete({})->version());
  fail_all<m::IntentionMatchQuery>({m::errc::no_leader, "No cluster leader"});
  fail_all<m::LeafQuery>({m::errc::forbidden, "Permission denied (see acl.down_policy)",
                          m::error_reason::acl_unavailable});
  EXPECT_FALSE(responses.contains(poll));
  EXPECT_TRUE(open_of<m::LeafQuery>().empty());
  now += watch_table::retry_min;
  settle();
  fail_all<m::LeafQuery>({m::errc::forbidden, "ACL not found"});
  EXPECT_EQ(responses.at(poll).error().code, m::errc::forbidden);
  EXPECT_EQ(core.watches().size(), 0U);
}

TEST_F(proxy_config_test, only_a_running_proxy_gets_its_intentions_before_its_upstreams) {
  const auto starting = ask(proxy_of("web", "db"));
  core.ask({++last_id, "token", "", proxy_of("web", "db"), "", now + 5min, true}, now);
  supply_security();
  EXPECT_TRUE((*responses.at(last_id))->upstreams(0).unknown());
  respond_to_all<m::DiscoveryChainQuery>(chain_to("db"));
  EXPECT_FALSE(responses.contains(starting));
  fail_all<m::ServiceHealthQuery>({m::errc::no_leader, ""});
  EXPECT_TRUE((*responses.at(starting))->upstreams(0).targets().at("db").unknown());
  now += watch_table::retry_min;
  settle();
  fail_all<m::ServiceHealthQuery>({m::errc::forbidden, ""});
  EXPECT_FALSE(
      (*responses.at(ask(proxy_of("web", "db"))))->upstreams(0).targets().at("db").unknown());
}

TEST_F(proxy_config_test, a_failing_watch_ages_the_configuration_and_asks_for_no_older_state) {
  const auto poll = ask(proxy_of("web", "db"), complete({})->version());
  const auto since = now;
  for (int attempt = 0; attempt < 2; ++attempt) {
    fail_all<m::ServiceHealthQuery>({m::errc::no_leader, ""});
    now += 3s;
    settle();
  }
  EXPECT_EQ((*responses.at(poll))->outdated_since(), since.time_since_epoch().count());
  const auto& retry =
      std::get<m::ServiceHealthQuery>(open.at(open_of<m::ServiceHealthQuery>().at(0)));
  EXPECT_EQ(position_of(retry.context().seen()), (state_position{1, 0, 7}));
  respond_to_all<m::ServiceHealthQuery>(m::ServiceHealth());
  EXPECT_FALSE((*responses.at(ask(proxy_of("web", "db"))))->has_outdated_since());
}

TEST_F(proxy_config_test, an_incomplete_configuration_is_never_sent) {
  const auto id = ask(proxy_of("web"));
  fail_all<m::IntentionMatchQuery>({m::errc::no_leader, "No cluster leader"});
  supply_security();
  EXPECT_FALSE(responses.contains(id));
  now += proxy_config_core::incomplete_wait;
  settle();
  EXPECT_EQ(responses.at(id).error().code, m::errc::unavailable);
  EXPECT_EQ(responses.at(id).error().detail, "waiting for the intentions: No cluster leader");
}

TEST_F(proxy_config_test, one_intention_rebuilds_one_of_many_proxies) {
  constexpr std::size_t count = 100;
  for (std::size_t i = 0; i < count; ++i)
    ask(proxy_of("s" + std::to_string(i)));
  supply_security();
  EXPECT_EQ(responses.size(), count);
  EXPECT_EQ(core.watches().size(), (3 * count) + 2);
  const auto before = core.builds();
  const auto watch = open_of<m::IntentionMatchQuery>().front();
  respond(watch, denying("edge"));
  respond(watch, denying("edge"));
  EXPECT_EQ(core.builds(), before + 1);
}

TEST_F(proxy_config_test, a_health_change_builds_only_its_upstream_unless_more_changes) {
  m::ServiceHealth health;
  add_instance(health, 1, "passing");
  auto poll = ask(proxy_of("web", "db"), complete(health)->version());
  const auto builds = core.builds();
  add_instance(health, 2, "passing");
  respond_to_all<m::ServiceHealthQuery>(health);
  EXPECT_EQ(core.builds(), builds);
  EXPECT_EQ(patches.at(poll).value().changes(0).at(), 1);

  poll = ask(proxy_of("web", "db"), (*responses.at(poll))->version());
  health.clear_instances();
  health.mutable_meta()->set_filtered(true);
  respond_to_all<m::ServiceHealthQuery>(health);
  EXPECT_FALSE(patches.at(poll));
  EXPECT_NE((*responses.at(poll))->upstreams(0).targets().at("db").problem(), "");
}

TEST_F(proxy_config_test, no_patch_hides_a_deny_a_certificate_or_an_age_of_the_same_run) {
  m::ServiceHealth health;
  auto config = complete(health);
  const auto with_health_change = [&](const auto& other_change) {
    const auto poll = ask(proxy_of("web", "db"), config->version());
    add_instance(health, health.instances_size() + 1, "passing");
    core.watches().on_response(open_of<m::ServiceHealthQuery>().at(0),
                               {std::make_shared<m::ServiceHealth>(health), {1, 0, 7}}, now);
    other_change();
    settle();
    config = *responses.at(poll);
    EXPECT_EQ(config->upstreams(0).targets().at("db").endpoints_size(), health.instances_size());
    return patches.at(poll);
  };
  m::LeafCertificate leaf;
  leaf.set_serial_number("2");
  EXPECT_FALSE(with_health_change([&] { respond_to_all<m::IntentionMatchQuery>(denying("a")); }));
  EXPECT_FALSE(with_health_change([&] { respond_to_all<m::LeafQuery>(leaf); }));
  EXPECT_FALSE(with_health_change([&] { core.set_agent_age(3s, now); }));
  EXPECT_TRUE(with_health_change([] {}));
  EXPECT_TRUE(config->has_outdated_since());
  EXPECT_FALSE(with_health_change([&] { core.set_agent_age(0s, now); }));
}

// Each target has one endpoint, which is healthy unless its service is `failing`.
m::MeshEndpoints endpoints_for(const watch_request& request, const std::string& failing = {}) {
  m::MeshEndpoints found;
  for (const auto& wanted : std::get<m::MeshEndpointsQuery>(request).targets()) {
    auto& row = *found.add_targets();
    row.set_id(wanted.id());
    row.add_endpoints()->set_healthy(wanted.service() != failing);
  }
  return found;
}

TEST_F(proxy_config_test, a_health_change_patches_one_target_of_a_large_mesh_gateway) {
  m::NodeService record;
  record.set_kind("mesh-gateway");
  m::MeshRoutes routes;
  for (int i = 0; i < 1000; ++i)
    routes.add_services()->set_name("s" + std::to_string(i));
  m::Datacenters known;
  known.add_names("silent");
  const auto first = ask(record);
  supply_security();
  respond_to_all<m::MeshGatewaysQuery>(m::ServiceHealth());
  respond_to_all<m::DatacentersQuery>(known);
  respond_to_all<m::MeshRoutesQuery>(routes);
  EXPECT_EQ(open_of<m::MeshEndpointsQuery>().size(), 16U);
  for (const auto id : open_of<m::MeshEndpointsQuery>())
    respond(id, endpoints_for(open.at(id)));
  EXPECT_FALSE(responses.contains(first));
  now += proxy_config_core::datacenters_wait;
  settle();
  const auto before = *responses.at(first);

  const auto poll = ask(record, before->version());
  const auto builds = core.builds();
  for (const auto id : open_of<m::MeshEndpointsQuery>())
    respond(id, endpoints_for(open.at(id), "s7"));
  const auto after = *responses.at(poll);
  EXPECT_EQ(core.builds(), builds);
  EXPECT_TRUE(have_same_shape(before->version(), after->version()));
  const std::string s7 = "s7.default.dc1.internal.t.consul";
  ASSERT_EQ(patches.at(poll).value().changes_size(), 1);
  EXPECT_EQ(patches.at(poll)->changes(0).target(), s7);
  EXPECT_TRUE(before->mesh_gateway().targets().at(s7).endpoints(0).healthy());
  EXPECT_FALSE(after->mesh_gateway().targets().at(s7).endpoints(0).healthy());

  const auto watches = open_of<m::MeshEndpointsQuery>();
  const auto next = ask(record, after->version());
  routes.add_services()->set_name("new");
  respond_to_all<m::MeshRoutesQuery>(routes);
  EXPECT_EQ(std::ranges::count_if(watches, [&](watch_id id) { return !open.contains(id); }), 1);
  for (const auto& [id, target] : (*responses.at(next))->mesh_gateway().targets())
    EXPECT_EQ(target.endpoints().empty(), target.service().empty() || target.service() == "new");
}

TEST_F(proxy_config_test, watches_end_with_their_last_proxy) {
  const auto poll = ask(proxy_of("web", "db"), complete({})->version());
  now += 2 * proxy_config_core::linger;
  settle();
  EXPECT_EQ(open.size(), 7U);
  core.cancel(poll, now);
  now += proxy_config_core::linger;
  settle();
  EXPECT_TRUE(open.empty());
  EXPECT_EQ(core.next_deadline(), time_point::max());
}

}  // namespace
}  // namespace troupe::actors::proxy_config
