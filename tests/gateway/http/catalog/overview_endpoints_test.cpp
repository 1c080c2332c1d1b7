#include <gtest/gtest.h>

#include "gateway/http/catalog/overview.hpp"
#include "gateway/http/front_door.hpp"

namespace troupe::gateway::overview_endpoints_cases {
namespace {

api_request asked_overview(std::string target) {
  api_request request;
  request.target = std::move(target);
  (void)admit(request, {});
  return request;
}

TEST(overview_endpoints, show_services_as_consul_does) {
  m::ServicesOverview answer;
  auto& row = *answer.add_services();
  row.set_name("a");
  row.set_datacenter("dc1");
  row.add_nodes("n22");
  row.set_instance_count(1);
  row.set_checks_passing(2);
  row.set_checks_critical(2);
  const auto response = services_overview::render(answer, {});
  EXPECT_EQ(response.body,
            R"([{"Name":"a","Datacenter":"dc1","Tags":null,"Nodes":["n22"],"ExternalSources":null,)"
            R"("InstanceCount":1,"ChecksPassing":2,"ChecksWarning":0,"ChecksCritical":2,)"
            R"("GatewayConfig":{},"TransparentProxy":false,"ConnectNative":false,)"
            R"("ConnectedWithProxy":false,"ConnectedWithGateway":false}])");
}

TEST(overview_endpoints, tell_how_many_fail_when_asked) {
  auto plain = asked_overview("/v1/internal/ui/services");
  EXPECT_FALSE(services_overview::parse(plain)->with_failing_count());
  auto counting = asked_overview("/v1/internal/ui/services?failing");
  EXPECT_TRUE(services_overview::parse(counting)->with_failing_count());
}

TEST(overview_endpoints, name_a_node) {
  auto none = asked_overview("/v1/internal/ui/node/");
  const auto refused = node_overview::parse(none);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().detail, "Missing node name");
  m::NodesOverview unknown;
  const auto response = node_overview::render(unknown, {});
  EXPECT_EQ(response.status, 404U);
  EXPECT_EQ(response.body, "");
}

TEST(overview_endpoints, show_the_catalog_as_consul_does) {
  m::CatalogOverview answer;
  answer.add_nodes()->set_total(1);
  auto& web = *answer.add_services();
  web.set_name("web");
  web.set_total(1);
  web.set_critical(1);
  EXPECT_EQ(catalog_overview::render(answer, {}).body,
            R"({"Nodes":[{"Total":1,"Passing":0,"Warning":0,"Critical":0}],)"
            R"("Services":[{"Name":"web","Total":1,"Passing":0,"Warning":0,"Critical":1}],)"
            R"("Checks":[]})");
}

}  // namespace
}  // namespace troupe::gateway::overview_endpoints_cases
