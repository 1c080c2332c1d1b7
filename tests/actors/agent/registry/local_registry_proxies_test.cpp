// Central configuration and on_proxies, against a router whose responses the test decides.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/agent/registry/local_registry_actor.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/proxy_config.pb.h"
#include "tests/actors/agent/registry/rules.hpp"
#include "tests/actors/agent/registry/test_router.hpp"

namespace troupe::actors::proxy_report_cases {
namespace {

using namespace std::chrono_literals;

constexpr auto web_with_sidecar =
    R"({"Name": "web", "Port": 80, "Connect": {"SidecarService": {"Check": {"TTL": "1h"}}}})";

class local_registry_proxies_test : public testing::Test {
 protected:
  ~local_registry_proxies_test() override {
    caf::anon_send_exit(registry, caf::exit_reason::user_shutdown);
    script.on_tick = [this] { script.config_queries.clear(); };
    caf::anon_send(caf::actor_cast<caf::actor>(router), caf::tick_atom::value);
    router = router_actor{};
    world.run();
  }

  void start(const char* configured_service) {
    local_registry_settings settings;
    settings.check_update_interval = std::chrono::minutes{5};
    settings.sidecar_ports = {21000, 21255};
    settings.node.set_node("n1");
    settings.own_thread = false;
    settings.central_service_config = true;
    node_context node{&world.system};
    node.random_seed = [] { return 0; };
    node.waiting_router = router = tests::spawn_test_router(world.system, script);
    settings.rules = tests::health_rules();
    settings.start_prober = [this](const prober_order&) {
      return world.system.spawn(
          [] { return tests::played<health_prober_actor>([](const m::TtlReport&) {}); });
    };
    node.unix_now_ns = [] { return std::int64_t{1}; };
    node.pool_members = [] { return std::size_t{1}; };
    settings.tokens = tokens;
    settings.on_proxies = [this](m::LocalProxies report) { reports.push_back(std::move(report)); };
    registry = start_local_registry(node, settings);
    m::ConfiguredDefinitions all;
    EXPECT_TRUE(m::from_json(configured_service, *all.add_services()));
    send(all);
  }
  template <class Request>
  void send(Request request) {
    caf::anon_send(registry, std::move(request));
    world.run();
  }
  void answer(const std::string& protocol) {
    m::ServiceConfigEntries entries;
    entries.mutable_meta()->set_index(7);
    auto& defaults = *entries.add_entries()->mutable_service_defaults();
    defaults.set_name("web");
    defaults.set_protocol(protocol);
    deliver(entries);
  }
  void fail(m::errc why) { deliver(to_caf({why, "refused"})); }
  template <class Response>
  void deliver(const Response& response) {
    script.on_tick = [this, response] { script.config_queries.back().promise.deliver(response); };
    caf::anon_send(caf::actor_cast<caf::actor>(router), caf::tick_atom::value);
    world.run();
  }
  const m::ServiceConfigQuery& last_query() const { return script.config_queries.back().query; }
  // The proxy's Config in each registration that has the proxy or its check.
  std::vector<std::string> synced() const {
    std::vector<std::string> configs;
    for (const auto& command : script.proposed) {
      for (const auto& one : tests::registrations_in(command)) {
        if (one.service().kind() == "connect-proxy" || !one.checks().empty())
          configs.push_back(m::to_json(one.service().proxy().config()));
      }
    }
    return configs;
  }

  tests::virtual_system world;
  tests::router_script script;
  std::shared_ptr<agent_tokens> tokens = std::make_shared<agent_tokens>();
  std::vector<m::LocalProxies> reports;
  router_actor router;
  local_registry_actor registry;
};

TEST_F(local_registry_proxies_test, reports_once_at_the_start_without_any_proxy) {
  start(R"({"Name": "web"})");
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].ByteSizeLong(), 0U);
  EXPECT_TRUE(script.config_queries.empty());
}

TEST_F(local_registry_proxies_test, reports_and_syncs_only_merged_records_and_only_changes) {
  start(web_with_sidecar);
  EXPECT_TRUE(reports.empty());
  EXPECT_TRUE(synced().empty());
  answer("http");
  EXPECT_EQ(last_query().options().min_index(), 7U);
  answer("http");
  answer("grpc");
  EXPECT_EQ(synced(),
            (std::vector<std::string>{R"({"protocol":"http"})", R"({"protocol":"grpc"})"}));
  ASSERT_EQ(reports.size(), 2U);
  EXPECT_EQ(m::to_json(reports[1].changed(0).service().proxy().config()), synced().back());

  send(m::ConfiguredDefinitions{});
  ASSERT_EQ(reports.size(), 3U);
  EXPECT_EQ(reports[2].removed(0), "web-sidecar-proxy");
  answer("tcp");  // of the cancelled query
  EXPECT_EQ(reports.size(), 3U);
}

TEST_F(local_registry_proxies_test, reports_but_does_not_sync_while_servers_are_unreachable) {
  script.fails = true;
  start(web_with_sidecar);
  fail(m::errc::no_leader);
  EXPECT_EQ(reports.size(), 1U);
  script.fails = false;
  world.advance(1min);
  EXPECT_FALSE(script.proposed.empty());
  EXPECT_TRUE(synced().empty());
  answer("http");
  EXPECT_EQ(synced(), std::vector<std::string>{R"({"protocol":"http"})"});
}

TEST_F(local_registry_proxies_test, syncs_the_registration_if_servers_do_not_know_the_query) {
  start(web_with_sidecar);
  fail(m::errc::unknown_request);
  EXPECT_EQ(synced(), std::vector<std::string>{"{}"});
  m::RegisterService another;
  ASSERT_TRUE(m::from_json(web_with_sidecar, *another.mutable_service()));
  another.mutable_service()->set_id("web2");
  send(another);
  EXPECT_EQ(synced().size(), 2U) << "it does not wait for the same refusal";
  answer("http");
  EXPECT_EQ(synced().back(), R"({"protocol":"http"})");
}

TEST_F(local_registry_proxies_test, follows_the_token_that_syncs_the_service) {
  start(web_with_sidecar);
  answer("http");
  EXPECT_FALSE(reports.back().changed(0).caller().token_only());
  ASSERT_TRUE(tokens->set(agent_token::config_file_service_registration, "secret"));
  world.run();
  EXPECT_EQ(last_query().context().agent_token(), "secret");
  fail(m::errc::forbidden);
  EXPECT_FALSE(last_query().context().token_only()) << "the node's own credentials are next";
  fail(m::errc::forbidden);
  const auto& proxy = reports.back().changed(0);
  EXPECT_TRUE(proxy.lacks_central_config());
  EXPECT_EQ(proxy.caller().agent_token(), "secret");
  EXPECT_EQ(m::to_json(proxy.service().proxy().config()), R"({"protocol":"http"})");
}

}  // namespace
}  // namespace troupe::actors::proxy_report_cases
