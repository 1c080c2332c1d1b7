// A local_state for the tests of the classes that take one as an argument.
#pragma once

#include <random>
#include <string>

#include <gtest/gtest.h>

#include "actors/agent/registry/local_state.hpp"
#include "messages/json/json_codec.hpp"
#include "tests/actors/agent/registry/rules.hpp"

namespace troupe::tests {

class local_state_fixture : public testing::Test {
 protected:
  void register_service(const std::string& json) {
    messages::ServiceDefinition definition;
    ASSERT_TRUE(messages::from_json(json, definition).has_value());
    const auto plan = actors::plan_service(
        definition,
        {.node = "n1", .rules = rules, .sidecar_port = [](const std::string&) { return 0; }});
    ASSERT_TRUE(plan) << plan.error().detail;
    state.put_service(plan->main, actors::definition_origin::api, false);
    for (const auto& check : plan->main.checks)
      state.put_check(check, "", actors::definition_origin::api);
  }

  actors::check_rules rules = health_rules();
  std::mt19937_64 random{7};
  actors::local_state state{{.datacenter = "dc1", .sidecar_ports = {21000, 21255}}, random};
  actors::local_state::time_point t0;
};

}  // namespace troupe::tests
