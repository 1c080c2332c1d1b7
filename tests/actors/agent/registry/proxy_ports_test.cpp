#include "actors/agent/registry/proxy_ports.hpp"

#include <gtest/gtest.h>

#include "tests/actors/agent/registry/state_fixture.hpp"

namespace troupe::actors::proxy_ports_cases {
namespace {

class proxy_ports_test : public tests::local_state_fixture {
 protected:
  using problems = proxy_ports::problem_map;

  proxy_ports ports{{}, {}, [](const std::string&) { return true; }};
};

TEST_F(proxy_ports_test, the_end_of_a_problem_is_returned_once) {
  EXPECT_EQ(ports.take_problems(state, {{"web", "down"}}), (problems{{"web", "down"}}));
  EXPECT_EQ(ports.take_problems(state, {}), (problems{{"web", ""}}));
  EXPECT_TRUE(ports.take_problems(state, {}).empty());
}

TEST_F(proxy_ports_test, a_problem_of_a_service_that_is_not_hosted_is_ignored) {
  register_service(R"({"Name": "web"})");
  messages::RegistryNotice report;
  (*report.mutable_sidecar_problems())["web"] = "down";
  ports.note_sidecar_problems(state, report);
  EXPECT_TRUE(ports.take_problems(state, {}).empty());
}

TEST_F(proxy_ports_test, a_sidecar_retains_its_previous_port_ahead_of_a_new_one) {
  messages::ConfiguredDefinitions all;
  for (const auto* name : {"new", "old"}) {
    auto& service = *all.add_services();
    service.set_name(name);
    service.mutable_connect()->mutable_sidecar_service();
  }
  EXPECT_EQ(
      ports.assign_sidecar_ports(state, all, {{"old-sidecar-proxy", 21000}}),
      (std::map<std::string, int>{{"new-sidecar-proxy", 21001}, {"old-sidecar-proxy", 21000}}));
}

}  // namespace
}  // namespace troupe::actors::proxy_ports_cases
