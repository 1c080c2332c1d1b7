#include "actors/agent/registry/local_registry_actor.hpp"

#include <filesystem>
#include <memory>
#include <optional>

#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>

#include "actors/agent/registry/orders.hpp"
#include "actors/rpc/results/checks_digest.hpp"
#include "messages/json/json_codec.hpp"
#include "tests/actors/agent/registry/rules.hpp"
#include "tests/actors/agent/registry/test_router.hpp"
#include "tests/support/temporary_directory.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

class local_registry_test : public testing::Test {
 protected:
  void start(const std::string& data_dir = {}, const m::ConfiguredDefinitions& configured = {}) {
    local_registry_settings settings;
    settings.check_update_interval = std::chrono::minutes{5};
    settings.sidecar_ports = {21000, 21255};
    settings.node.set_node("n1");
    settings.node.set_id("id-1");
    settings.node.set_datacenter("dc1");
    settings.data_dir = data_dir;
    settings.own_thread = false;
    node_context node{&world.system};
    node.random_seed = [] { return 0; };
    node.waiting_router = tests::spawn_test_router(world.system, script);
    settings.rules = tests::health_rules();
    settings.start_prober = [this](const prober_order& order) {
      orders.push_back(order);
      return world.system.spawn([]() -> health_prober_actor::behavior_type {
        return {[](const m::TtlReport&) {}, [](const m::CheckStates&) {}};
      });
    };
    node.unix_now_ns = [this] { return wall_ns; };
    node.pool_members = [] { return std::size_t{1}; };
    registry = start_local_registry(node, settings);
    EXPECT_TRUE(ask<m::Done>(configured));
  }
  void stop() {
    caf::anon_send_exit(registry, caf::exit_reason::user_shutdown);
    world.run();
    orders.clear();
    registry = local_registry_actor{};
  }
  ~local_registry_test() override {
    if (registry)
      stop();
  }

  // The answer, or the failure that came instead.
  template <class Answer, class Request>
  m::result<Answer> ask(Request request) {
    std::optional<m::result<Answer>> outcome;
    auto asker = self->request(registry, caf::infinite, std::move(request));
    world.run();
    asker.receive([&](const Answer& answer) { outcome.emplace(answer); },
                  [&](const caf::error& why) { outcome.emplace(from_caf(why)); });
    return *outcome;
  }
  m::result<m::Done> register_service(const std::string& json) {
    m::RegisterService request;
    EXPECT_TRUE(m::from_json(json, *request.mutable_service()).has_value());
    return ask<m::Done>(request);
  }
  m::result<m::Done> report(const std::string& check, const std::string& status) {
    m::UpdateTtlCheck request;
    request.set_check_id(check);
    request.set_status(status);
    request.set_output("said " + status);
    return ask<m::Done>(request);
  }
  m::HealthCheck check(const std::string& id) {
    return ask<m::LocalChecks>(m::LocalChecksQuery{})->checks().at(id);
  }

  tests::virtual_system world;
  tests::router_script script;
  std::vector<prober_order> orders;
  std::int64_t wall_ns = 1'000'000'000'000;
  local_registry_actor registry;
  caf::scoped_actor self{world.system};
};

constexpr auto web = R"({"Name": "web", "Port": 80, "Check": {"TTL": "15s"}})";

TEST_F(local_registry_test, a_registration_reaches_the_catalog_without_any_time_passing) {
  start();
  ASSERT_EQ(script.proposed.size(), 1U) << "the node itself";
  ASSERT_TRUE(register_service(web));
  ASSERT_EQ(script.proposed.size(), 2U);
  EXPECT_EQ(script.proposed[1].register_().service().id(), "web");
  EXPECT_EQ(script.proposed[1].register_().checks_size(), 1);
  ASSERT_EQ(orders.size(), 1U);
  EXPECT_EQ(orders[0].type, "ttl");
}

TEST_F(local_registry_test, a_ttl_report_shows_at_once_and_an_echo_of_it_changes_nothing) {
  start();
  ASSERT_TRUE(register_service(web));
  ASSERT_TRUE(report("service:web", "warning"));
  ASSERT_TRUE(report("service:web", "passing"));
  EXPECT_EQ(check("service:web").status(), "passing");
  EXPECT_EQ(check("service:web").output(), "said passing");
  EXPECT_EQ(script.proposed.back().register_().checks(0).status(), "passing");
}

TEST_F(local_registry_test, counts_its_services_and_checks_by_type) {
  start();
  ASSERT_TRUE(register_service(web));
  ASSERT_TRUE(register_service(R"({"Name": "db", "Checks": [
      {"TCP": "127.0.0.1:1", "Interval": "1s"}, {"TTL": "1s"}, {"TTL": "2s"}]})"));
  m::SetMaintenance maintenance;
  maintenance.set_enable(true);
  ASSERT_TRUE(ask<m::Done>(maintenance));
  const auto stats = ask<m::Stats>(m::AgentSelfQuery{});
  ASSERT_TRUE(stats);
  using counts = std::map<std::string, std::string>;
  EXPECT_EQ(
      counts(stats->values().begin(), stats->values().end()),
      (counts{{"services", "2"}, {"checks", "5"}, {"check_ttls", "3"}, {"check_monitors", "1"}}));
}

TEST_F(local_registry_test, watches_with_the_digest_of_its_checks_unless_it_has_written_since) {
  script.checks.add_checks()->set_check_id("serfHealth");
  start();
  ASSERT_EQ(script.proposed.size(), 1U);
  EXPECT_EQ(script.known_checks, "");
  stop();
  auto& node = *script.services.mutable_node();
  node.set_node("n1");
  node.set_id("id-1");
  node.set_datacenter("dc1");
  start();
  ASSERT_EQ(script.proposed.size(), 1U);
  EXPECT_EQ(script.known_checks, digest_of_checks(script.checks));
}

TEST_F(local_registry_test, an_alias_adopts_its_status_after_a_long_outage_but_not_for_long) {
  m::ConfiguredDefinitions configured;
  for (const std::string status : {"passing", "critical"}) {
    auto& service = *configured.add_services();
    service.set_name(status);
    service.mutable_check()->set_ttl(std::chrono::nanoseconds(1h).count());
    service.mutable_check()->set_status(status);
    auto& alias = *configured.add_checks();
    alias.set_name("of-" + status);
    alias.set_service_id("critical");
    alias.set_alias_service(status);
    auto& row = *script.checks.add_checks();
    row.set_check_id(alias.name());
    row.set_service_id(alias.service_id());
    row.set_type("alias");
    row.set_status("passing");
  }
  script.services.mutable_node()->set_id("id-1");
  script.fails = true;
  start({}, configured);
  world.advance(5min);
  EXPECT_EQ(check("of-passing").status(), "critical");
  script.fails = false;
  world.advance(10s);
  EXPECT_EQ(check("of-passing").status(), "passing");
  EXPECT_EQ(check("of-critical").status(), "critical");
  orders.clear();
  world.advance(31s);
  ASSERT_EQ(orders.size(), 2U);
  EXPECT_FALSE(orders.back().early_run) << "this prober reports a failed lookup";
}

TEST_F(local_registry_test, refuses_with_the_recorded_texts) {
  start();
  EXPECT_EQ(report("x", "passing").error().detail,
            "Unknown check ID \"x\". Ensure that the check ID is passed, not the check name.");
  m::RegisterCheck tcp;
  tcp.mutable_check()->set_name("tcp1");
  tcp.mutable_check()->set_tcp("127.0.0.1:1");
  tcp.mutable_check()->set_interval(1'000'000'000);
  ASSERT_TRUE(ask<m::Done>(tcp));
  EXPECT_EQ(report("tcp1", "passing").error().detail,
            "CheckID \"tcp1\" does not have associated TTL");
  tcp.mutable_check()->set_service_id("nosuch");
  EXPECT_EQ(ask<m::Done>(tcp).error().detail, "ServiceID \"nosuch\" does not exist");
  m::DeregisterService unknown;
  unknown.set_service_id("nosuch");
  const auto refused = ask<m::Done>(unknown);
  EXPECT_EQ(refused.error().code, m::errc::not_found);
  EXPECT_EQ(
      refused.error().detail,
      "Unknown service ID \"nosuch\". Ensure that the service ID is passed, not the service name.");
}

TEST_F(local_registry_test, a_query_by_hash_waits_for_a_change_or_its_time) {
  start();
  ASSERT_TRUE(register_service(web));
  m::LocalServiceQuery query;
  query.set_service_id("web");
  query.set_hash(ask<m::LocalService>(query)->service().content_hash());
  query.set_wait_ms(1000);
  int answers = 0;
  for (const bool change : {false, true}) {
    auto waiting = self->request(registry, caf::infinite, query);
    world.run();
    EXPECT_FALSE(self->has_next_message());
    if (change)
      ASSERT_TRUE(register_service(R"({"Name": "web", "Port": 81, "Check": {"TTL": "15s"}})"));
    else
      world.advance(1100ms);
    waiting.receive(
        [&](const m::LocalService& service) {
          EXPECT_EQ(service.service().content_hash() != query.hash(), change);
          ++answers;
        },
        [](const caf::error&) { FAIL(); });
  }
  EXPECT_EQ(answers, 2);
}

TEST_F(local_registry_test, without_a_leader_it_goes_on_and_catches_up_later) {
  script.fails = true;
  start();
  ASSERT_TRUE(register_service(web));
  EXPECT_TRUE(script.proposed.empty());
  script.fails = false;
  for (int i = 0; i < 40 && script.proposed.empty(); ++i)
    world.advance(1s);
  ASSERT_FALSE(script.proposed.empty());
  EXPECT_EQ(script.proposed[0].register_().service().id(), "web");
}

TEST_F(local_registry_test, what_the_catalog_refuses_for_itself_holds_up_nothing_else) {
  start();
  script.refused_service = "odd";
  ASSERT_TRUE(register_service(R"({"Name": "odd"})"));
  ASSERT_TRUE(register_service(web));
  EXPECT_EQ(script.proposed.back().register_().service().id(), "web");
  EXPECT_EQ(script.refusals, 1);
  ASSERT_TRUE(report("service:web", "passing"));
  EXPECT_EQ(script.proposed.back().register_().checks(0).status(), "passing");
  EXPECT_EQ(script.refusals, 1) << "until the next comparison";
}

TEST_F(local_registry_test, what_waited_for_the_servers_goes_to_them_together) {
  script.fails = true;
  start();
  for (const auto* name : {"a", "b", "odd"})
    ASSERT_TRUE(register_service(R"({"Name": ")" + std::string(name) + "\"}"));
  script.fails = false;
  for (int i = 0; i < 40 && script.proposed.empty(); ++i)
    world.advance(1s);
  ASSERT_EQ(script.proposed.size(), 1U);
  EXPECT_EQ(tests::registrations_in(script.proposed[0]).size(), 3U);
}

TEST_F(local_registry_test, one_that_is_refused_for_itself_holds_up_none_that_go_with_it) {
  script.fails = true;
  script.refused_service = "odd";
  start();
  for (const auto* name : {"a", "b", "odd"})
    ASSERT_TRUE(register_service(R"({"Name": ")" + std::string(name) + "\"}"));
  script.fails = false;
  for (int i = 0; i < 40 && script.refusals < 2; ++i)
    world.advance(1s);
  EXPECT_EQ(script.refusals, 2) << "with the others, and alone";
  ASSERT_EQ(script.proposed.size(), 2U);
  EXPECT_EQ(script.proposed[0].register_().service().id(), "a");
  EXPECT_EQ(script.proposed[1].register_().service().id(), "b");
}

TEST_F(local_registry_test, a_restart_knows_services_maintenance_and_fresh_reports_again) {
  const tests::temporary_directory directory;
  const std::string folder = directory.path().string();
  start(folder);
  ASSERT_TRUE(register_service(web));
  ASSERT_TRUE(register_service(R"({"Name": "foo", "Connect": {"SidecarService": {}}})"));
  ASSERT_TRUE(report("service:web", "passing"));
  m::SetMaintenance maintenance;
  maintenance.set_enable(true);
  maintenance.set_reason("broken");
  ASSERT_TRUE(ask<m::Done>(maintenance));
  const auto before = ask<m::LocalChecks>(m::LocalChecksQuery{})->checks_size();
  stop();
  start(folder);
  EXPECT_EQ(ask<m::LocalServices>(m::LocalServicesQuery{})->services_size(), 3);
  EXPECT_EQ(ask<m::LocalChecks>(m::LocalChecksQuery{})->checks_size(), before);
  EXPECT_EQ(check("service:web").status(), "passing");
  EXPECT_EQ(check("_node_maintenance").notes(), "broken");
  stop();
  wall_ns += 16'000'000'000;
  start(folder);
  EXPECT_EQ(check("service:web").status(), "critical") << "the report is older than its TTL";
  m::DeregisterService gone;
  gone.set_service_id("foo");
  ASSERT_TRUE(ask<m::Done>(gone));
  stop();
  start(folder);
  EXPECT_EQ(ask<m::LocalServices>(m::LocalServicesQuery{})->services_size(), 1);
  stop();
}

// The same for those that the API named: whoever names a service does not take away what was added.
TEST_F(local_registry_test, a_restart_knows_what_was_added_to_a_configured_service) {
  const tests::temporary_directory directory;
  m::ConfiguredDefinitions configured;
  ASSERT_TRUE(m::from_json(web, *configured.add_services()));
  for (int round = 0; round < 3; ++round) {
    start(directory.path().string(), configured);
    if (round == 0) {
      m::RegisterCheck extra;
      extra.mutable_check()->set_id("extra");
      extra.mutable_check()->set_name("extra");
      extra.mutable_check()->set_service_id("web");
      extra.mutable_check()->set_ttl(15'000'000'000);
      ASSERT_TRUE(ask<m::Done>(extra));
      ASSERT_TRUE(report("extra", "warning"));
      ASSERT_TRUE(report("service:web", "passing"));
      m::SetMaintenance maintenance;
      maintenance.set_service_id("web");
      maintenance.set_enable(true);
      ASSERT_TRUE(ask<m::Done>(maintenance));
    }
    EXPECT_EQ(check("extra").status(), "warning");
    EXPECT_EQ(check("service:web").status(), "passing");
    EXPECT_EQ(check("_service_maintenance:web").status(), "critical");
    EXPECT_EQ(ask<m::LocalChecks>(m::LocalChecksQuery{})->checks_size(), 3);
    stop();
  }
  start(directory.path().string());
  EXPECT_EQ(ask<m::LocalChecks>(m::LocalChecksQuery{})->checks_size(), 0) << "it is named no more";
}

TEST_F(local_registry_test, what_another_node_ordered_is_done_and_kept) {
  const tests::temporary_directory directory;
  script.services.mutable_node()->set_node("n1");
  script.services.mutable_node()->set_id("id-1");
  start(directory.path().string());
  for (const auto* name : {"web", "db"})
    ASSERT_TRUE(register_service(R"({"Name": ")" + std::string(name) + "\"}"));
  const auto order = [&](agent_order given) {
    static std::uint64_t index = 100;
    *script.checks.add_checks() = check_of(given, "n1");
    script.checks.mutable_checks()->rbegin()->set_service_name(given.service_id);
    script.checks.mutable_checks()->rbegin()->set_modify_index(++index);
    world.advance(2min);
    script.checks.clear_checks();
  };
  order({agent_order::deed::begin_maintenance, "web", "new disk"});
  order({agent_order::deed::remove_service, "db", ""});
  EXPECT_EQ(check("_service_maintenance:web").notes(), "new disk");
  EXPECT_EQ(ask<m::LocalServices>(m::LocalServicesQuery{})->services_size(), 1);
  stop();
  start(directory.path().string());
  EXPECT_EQ(check("_service_maintenance:web").notes(), "new disk");
  order({agent_order::deed::end_maintenance, "web", ""});
  EXPECT_EQ(ask<m::LocalChecks>(m::LocalChecksQuery{})->checks_size(), 0);
}

TEST_F(local_registry_test, an_order_for_another_node_goes_to_the_catalog) {
  start();
  m::SetMaintenance maintenance;
  maintenance.set_node("n2");
  maintenance.set_enable(true);
  EXPECT_EQ(ask<m::Done>(maintenance).error().detail, "No agent found for node \"n2\"");
  auto& health = *script.checks.add_checks();
  health.set_node("N2");
  health.set_check_id("serfHealth");
  ASSERT_TRUE(ask<m::Done>(maintenance));
  const auto& told = script.proposed.back().register_();
  EXPECT_EQ(told.node(), "N2");
  EXPECT_EQ(told.checks(0).check_id(), "_node_maintenance");
  EXPECT_EQ(ask<m::LocalChecks>(m::LocalChecksQuery{})->checks_size(), 0);
}

TEST_F(local_registry_test, nobody_waits_for_a_catalog_that_cannot_be_reached) {
  script.fails = true;
  start();
  ASSERT_TRUE(register_service(web));
  ASSERT_TRUE(register_service(R"({"Name": "db"})"));
  EXPECT_EQ(ask<m::LocalServices>(m::LocalServicesQuery{})->services_size(), 2);
}

TEST_F(local_registry_test, a_definition_that_was_there_costs_no_write) {
  m::ConfiguredDefinitions configured;
  ASSERT_TRUE(m::from_json(web, *configured.add_services()));
  start({}, configured);
  const auto before = script.proposed.size();
  ASSERT_TRUE(ask<m::Done>(configured));
  EXPECT_EQ(script.proposed.size(), before);
}

TEST_F(local_registry_test, a_sidecar_outlives_a_restart_as_it_was_whatever_became_of_its_service) {
  const tests::temporary_directory directory;
  const std::string folder = directory.path().string();
  const auto sidecar = [this] {
    return m::to_json(
        ask<m::LocalServices>(m::LocalServicesQuery{})->services().at("foo-sidecar-proxy"));
  };
  start(folder);
  ASSERT_TRUE(register_service(
      R"({"ID": "foo", "Name": "a", "Port": 80, "Connect": {"SidecarService": {}}})"));
  const auto before = sidecar();
  ASSERT_TRUE(register_service(R"({"ID": "foo", "Name": "b", "Port": 81, "Tags": ["new"]})"));
  EXPECT_EQ(sidecar(), before);
  stop();
  start(folder);
  EXPECT_EQ(sidecar(), before);
  stop();
}

}  // namespace
}  // namespace troupe::actors
