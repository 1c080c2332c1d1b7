#include "actors/agent/registry/startup_checks.hpp"

#include <gtest/gtest.h>

#include "tests/actors/agent/registry/state_fixture.hpp"

namespace troupe::actors::startup_checks_cases {
namespace {

using namespace std::chrono_literals;

class startup_checks_test : public tests::local_state_fixture {
 protected:
  void SetUp() override {
    register_service(R"({"Name": "web", "Checks": [
        {"CheckID": "a", "TCP": "127.0.0.1:1", "Interval": "10s"},
        {"CheckID": "b", "TCP": "127.0.0.1:2", "Interval": "10s"},
        {"CheckID": "ttl", "TTL": "10s"}]})");
    for (const auto& [id, check] : state.checks())
      startup.await_first_result(state, check, t0);
    startup.end_restoring();
  }

  startup_checks startup;
};

TEST_F(startup_checks_test, early_runs_are_spaced_and_skip_ttl_checks) {
  EXPECT_EQ(startup.early_run_of(state, "a", t0), 0ms);
  EXPECT_EQ(startup.early_run_of(state, "b", t0), 2ms);
  EXPECT_EQ(startup.early_run_of(state, "b", t0 + 1s), 0ms);
  EXPECT_FALSE(startup.early_run_of(state, "ttl", t0));
}

TEST_F(startup_checks_test, only_a_check_without_a_result_adopts_the_catalogs_status) {
  messages::HealthChecks catalog;
  for (const auto* id : {"a", "b"}) {
    *catalog.add_checks() = state.find_check(id)->shown;
    catalog.mutable_checks()->rbegin()->set_status("passing");
  }
  EXPECT_TRUE(startup.note_result("b"));
  startup.adopt_statuses(state, "n1", catalog, t0);
  EXPECT_EQ(state.find_check("a")->status(), "passing");
  EXPECT_EQ(state.find_check("b")->status(), "critical");
}

TEST_F(startup_checks_test, an_alias_waits_until_a_check_of_its_target_has_failed) {
  register_service(R"({"Name": "api", "Check": {"CheckID": "alias", "AliasService": "web"}})");
  state.update_check("ttl", "passing", "", t0);
  EXPECT_TRUE(startup.alias_must_wait(state, *state.find_check("alias")));
  startup.note_result("a");
  EXPECT_FALSE(startup.alias_must_wait(state, *state.find_check("alias")));
}

TEST_F(startup_checks_test, ends_30_seconds_after_the_first_contact_with_a_server) {
  startup.note_result("a");
  EXPECT_TRUE(startup.end_if_due(t0 + 1h).empty());
  startup.note_servers_reached(t0 + 1h);
  startup.note_servers_reached(t0 + 1h + 20s);
  EXPECT_TRUE(startup.end_if_due(t0 + 1h + 29s).empty());
  EXPECT_EQ(startup.end_if_due(t0 + 1h + 30s), std::set<std::string>{"b"});
  EXPECT_FALSE(startup.awaits_results());
}

}  // namespace
}  // namespace troupe::actors::startup_checks_cases
