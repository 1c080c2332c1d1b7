#include <gtest/gtest.h>

#include "actors/agent/registry/service_validation.hpp"
#include "messages/json/json_codec.hpp"
#include "tests/actors/agent/registry/rules.hpp"

namespace troupe::actors {
namespace {

TEST(saved_sidecar, of_0_11_0_gets_the_default_port_of_its_service) {
  messages::ServiceDefinition saved;
  ASSERT_TRUE(messages::from_json(R"({"Name": "web", "Ports": [{"Name": "http", "Port": 81}],
      "Connect": {"SidecarService": {"ID": "p", "Name": "p", "Kind": "connect-proxy", "Port": 21000,
          "Proxy": {"DestinationServiceName": "web", "LocalServiceAddress": "127.0.0.1"}}}})",
                                  saved));
  const auto planned = plan_service(
      saved, {.node = "n1", .rules = tests::health_rules(), .sidecar_port = {}, .was_kept = true});
  ASSERT_TRUE(planned) << planned.error().detail;
  EXPECT_EQ(planned->sidecar.at(0).service.proxy().local_service_port(), 81);

  // The service got its Port after the sidecar was registered; a restart must not change the
  // sidecar.
  saved.clear_ports();
  saved.set_port(80);
  const auto later = plan_service(
      saved, {.node = "n1", .rules = tests::health_rules(), .sidecar_port = {}, .was_kept = true});
  ASSERT_TRUE(later) << later.error().detail;
  EXPECT_EQ(later->sidecar.at(0).service.proxy().local_service_port(), 0);
}

}  // namespace
}  // namespace troupe::actors
