#include "actors/agent/registry/local_state.hpp"

#include <map>
#include <set>

#include <gtest/gtest.h>

#include "messages/json/json_codec.hpp"
#include "tests/actors/agent/registry/rules.hpp"

namespace troupe::actors::local_state_cases {
namespace {

using namespace std::chrono_literals;
using time_point = local_state::time_point;

class local_state_test : public testing::Test {
 protected:
  void register_service(const std::string& json) {
    messages::ServiceDefinition definition;
    ASSERT_TRUE(messages::from_json(json, definition).has_value());
    const auto plan = plan_service(
        definition, {.node = "n1", .rules = rules, .sidecar_port = [this](const std::string& id) {
                       return state.sidecar_port(id);
                     }});
    ASSERT_TRUE(plan);
    put(plan->main, false);
    for (const auto& sidecar : plan->sidecar)
      put(sidecar, true);
  }
  void put(const planned_service& planned, bool sidecar) {
    state.put_service(planned, definition_origin::api, sidecar);
    for (const auto& check : planned.checks)
      state.put_check(check, "", definition_origin::api);
  }
  void everything_in_sync() {
    state.set_node_in_sync(true);
    for (const auto& [id, entry] : state.services())
      state.mark_service(id, true);
    for (const auto& [id, entry] : state.checks())
      state.mark_check(id, true);
    state.forget_removed();
  }
  std::string status(const std::string& check) const {
    return state.find_check(check)->shown.status();
  }
  std::string health(const std::string& service) const {
    return state.health_of(*state.find_service(service)).aggregated_status();
  }

  check_rules rules = tests::health_rules();
  std::mt19937_64 random{7};
  local_state state{
      {.datacenter = "dc1", .check_update_interval = 5min, .sidecar_ports = {21000, 21255}},
      random};
  time_point t0{};
};

constexpr auto web = R"({"Name": "web", "Check": {"TTL": "15s"}})";

TEST_F(local_state_test, one_registration_among_thousands_leaves_its_own_to_be_looked_at) {
  for (int i = 0; i < 3000; ++i)
    register_service(R"({"Name": "s)" + std::to_string(i) + R"(", "Check": {"TTL": "15s"}})");
  everything_in_sync();
  register_service(web);
  EXPECT_EQ(state.services_to_sync(), std::set<std::string>{"web"});
  EXPECT_EQ(state.checks_to_sync(), std::set<std::string>{"service:web"});
  EXPECT_EQ(state.checks_of("web"), std::set<std::string>{"service:web"});
  EXPECT_EQ(state.checks_about("web").size(), 1U);
  EXPECT_TRUE(state.aliases().empty());
}

// What is found by an index is what a look at all of them finds, whatever happened before.
TEST_F(local_state_test, finds_at_once_what_looking_at_everything_finds) {
  const auto look = [this] {
    std::set<std::string> services;
    std::set<std::string> checks;
    std::set<std::string> aliases;
    std::map<std::string, std::set<std::string>> by_service;
    auto next = time_point::max();
    for (const auto& [id, entry] : state.services())
      if (!entry.sync.in_sync)
        services.insert(id);
    for (const auto& [id, entry] : state.checks()) {
      if (!entry.sync.in_sync)
        checks.insert(id);
      if (!entry.definition.alias_service().empty())
        aliases.insert(id);
      by_service[entry.shown.service_id()].insert(id);
      next = std::min(next, entry.output_due.value_or(next));
    }
    EXPECT_EQ(state.services_to_sync(), services);
    EXPECT_EQ(state.checks_to_sync(), checks);
    EXPECT_EQ(state.aliases(), aliases);
    EXPECT_EQ(state.next_deadline(), next);
    for (const auto* service : {"a", "b", "c", ""})
      EXPECT_EQ(state.checks_of(service), by_service[service]) << service;
  };
  std::mt19937_64 draw{11};
  const auto one_of = [&draw](const std::vector<std::string>& all) {
    return all[draw() % all.size()];
  };
  for (int i = 0; i < 3000 && !HasFailure(); ++i) {
    const auto service = one_of({"a", "b", "c"});
    const auto check = one_of({"x", "y", "z"});
    const auto now = t0 + std::chrono::minutes(i);
    switch (draw() % 8) {
      case 0:
        register_service(R"({"Name": ")" + service + R"(", "Check": {"CheckID": ")" + check +
                         "\"," + one_of({R"("TTL": "15s")", R"("AliasService": "b")"}) + "}}");
        break;
      case 1:
        state.remove_service(service);
        break;
      case 2:
        state.remove_check(check);
        break;
      case 3:
        everything_in_sync();
        break;
      case 4:
        state.tick(now);
        break;
      case 5:
        if (const auto* known = state.find_check(check))
          state.check_synced(check, known->sync.version);
        break;
      default:
        state.update_check(check, one_of({"passing", "critical"}), one_of({"1", "2"}), now);
    }
    look();
  }
}

TEST_F(local_state_test, a_check_that_keeps_its_id_keeps_its_status) {
  register_service(web);
  state.update_check("service:web", "passing", "fine", t0);
  register_service(R"({"Name": "web", "Port": 9, "Check": {"TTL": "20s", "Status": "critical"}})");
  EXPECT_EQ(status("service:web"), "passing");
  EXPECT_EQ(state.find_check("service:web")->shown.output(), "fine");
}

TEST_F(local_state_test, a_status_is_news_at_once_and_an_output_only_later) {
  register_service(web);
  everything_in_sync();
  EXPECT_TRUE(state.update_check("service:web", "passing", "a", t0));
  EXPECT_FALSE(state.all_in_sync());
  everything_in_sync();
  EXPECT_TRUE(state.update_check("service:web", "passing", "b", t0));
  EXPECT_TRUE(state.all_in_sync());
  EXPECT_EQ(state.find_check("service:web")->shown.output(), "b");
  EXPECT_GE(state.next_deadline(), t0 + 150s);
  EXPECT_LE(state.next_deadline(), t0 + 450s);
  EXPECT_FALSE(state.tick(t0 + 149s));
  EXPECT_TRUE(state.tick(t0 + 450s));
  EXPECT_FALSE(state.all_in_sync());
  EXPECT_FALSE(state.update_check("service:web", "passing", "b", t0)) << "nothing new";
}

TEST_F(local_state_test, the_first_output_of_a_status_is_news_at_once) {
  register_service(web);
  const auto is_news = [this](const std::string& status, const std::string& output) {
    everything_in_sync();
    state.update_check("service:web", status, output, t0);
    return !state.all_in_sync();
  };
  EXPECT_TRUE(is_news("critical", "refused")) << "it was registered as critical";
  EXPECT_FALSE(is_news("critical", "refused again"));
  EXPECT_FALSE(is_news("critical", ""));
  EXPECT_FALSE(is_news("critical", "refused")) << "that may go on for hours";
  EXPECT_TRUE(is_news("passing", ""));
  EXPECT_TRUE(is_news("passing", "fine"));
  EXPECT_FALSE(is_news("passing", "finer"));
  EXPECT_TRUE(is_news("critical", "refused"));
}

TEST_F(local_state_test, an_answer_about_an_older_version_does_not_count) {
  register_service(web);
  const auto version = state.services().at("web").sync.version;
  register_service(R"({"Name": "web", "Port": 81})");
  state.service_synced("web", version);
  EXPECT_FALSE(state.services().at("web").sync.in_sync);
  state.service_synced("web", state.services().at("web").sync.version);
  EXPECT_TRUE(state.services().at("web").sync.in_sync);
}

TEST_F(local_state_test, a_sidecar_goes_with_its_service) {
  register_service(R"({"Name": "web", "Connect": {"SidecarService": {}}})");
  EXPECT_EQ(state.services().size(), 2U);
  EXPECT_EQ(state.checks().size(), 2U);
  const auto gone = state.remove_service("web");
  EXPECT_EQ(gone.services.size(), 2U);
  EXPECT_EQ(gone.checks.size(), 2U);
  EXPECT_TRUE(state.services().empty());
  EXPECT_TRUE(state.checks().empty());
  EXPECT_EQ(state.removed_services().size(), 2U);
}

TEST_F(local_state_test, sidecars_take_the_lowest_free_port_and_keep_it) {
  register_service(R"({"Name": "a", "Connect": {"SidecarService": {}}})");
  register_service(R"({"Name": "b", "Connect": {"SidecarService": {}}})");
  EXPECT_EQ(state.find_service("b-sidecar-proxy")->port(), 21001);
  state.remove_service("a");
  register_service(R"({"Name": "b", "Port": 5, "Connect": {"SidecarService": {}}})");
  EXPECT_EQ(state.find_service("b-sidecar-proxy")->port(), 21001);
  for (int i = 0; i < 255; ++i)
    register_service(R"({"Name": "s)" + std::to_string(i) +
                     R"(", "Connect": {"SidecarService": {}}})");
  EXPECT_EQ(state.sidecar_port("one more"), 0) << "256 are taken";
}

TEST_F(local_state_test, health_is_the_worst_of_the_services_and_the_nodes_checks) {
  register_service(web);
  EXPECT_EQ(health("web"), "critical");
  state.update_check("service:web", "passing", "", t0);
  EXPECT_EQ(health("web"), "passing");
  messages::CheckDefinition disk;
  disk.set_name("disk");
  disk.set_ttl(1'000'000'000);
  disk.set_status("warning");
  const auto planned =
      plan_lone_check(disk, nullptr, {.node = "n1", .rules = rules, .sidecar_port = {}});
  state.put_check(*planned, "", definition_origin::api);
  EXPECT_EQ(health("web"), "warning");
  state.put_check(maintenance_check("n1", state.find_service("web"), ""), "",
                  definition_origin::api);
  EXPECT_EQ(health("web"), "maintenance");
  EXPECT_EQ(state.find_check("_service_maintenance:web")->shown.notes(),
            "Maintenance mode is enabled for this service, but no reason was provided. This is a "
            "default message.");
}

TEST_F(local_state_test, names_services_that_were_critical_for_too_long) {
  register_service(
      R"({"Name": "web", "Check": {"TTL": "15s", "DeregisterCriticalServiceAfter": "1s"}})");
  EXPECT_TRUE(state.to_be_reaped(t0 + 1h).empty()) << "never looked at";
  state.update_check("service:web", "critical", "TTL expired", t0);
  EXPECT_TRUE(state.to_be_reaped(t0 + 60s).empty()) << "a minute is the least";
  EXPECT_EQ(state.to_be_reaped(t0 + 61s), std::vector<std::string>{"web"});
  state.update_check("service:web", "passing", "", t0 + 61s);
  EXPECT_TRUE(state.to_be_reaped(t0 + 2h).empty());
}

}  // namespace
}  // namespace troupe::actors::local_state_cases
