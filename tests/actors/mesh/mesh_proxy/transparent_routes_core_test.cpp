#include "actors/mesh/mesh_proxy/transparent_routes_core.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/json/json_codec.hpp"

namespace troupe::actors::mesh_proxy {
namespace {

class transparent_routing : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(messages::from_json(R"({"Service":{"Proxy":{"Mode":"transparent"}},"Upstreams":[
        {"Name":"db","VirtualAddresses":["240.0.0.1"],
         "Targets":{"v1":{"DialedDirectly":[{"Address":"10.0.0.1"}]}}},
        {"Name":"cache","VirtualAddresses":["240.0.0.2"],"Definition":{"CentrallyConfigured":true}},
        {"Name":"pay","Protocol":"tcp","Definition":{"CentrallyConfigured":true},
         "Destination":{"Addresses":["10.0.0.1","10.0.0.2","Pay.example"],"Port":443}},
        {"Name":"site","Protocol":"http","Definition":{"CentrallyConfigured":true},
         "Destination":{"Addresses":["site.example"],"Port":80}}]})",
                                    config));
  }

  route_kind kind_of(const char* host, std::uint16_t port,
                     const std::optional<std::string>& server_name = {}) {
    warnings.clear();
    return transparent_routes(config, warnings).find({host, port}, server_name).kind;
  }

  messages::ProxyConfig config;
  std::vector<std::string> warnings;
};

TEST_F(transparent_routing, mesh_addresses_come_before_destinations) {
  EXPECT_EQ(kind_of("240.0.0.1", 443), route_kind::service);
  EXPECT_EQ(kind_of("10.0.0.1", 443), route_kind::instance);
  EXPECT_EQ(kind_of("10.0.0.2", 443), route_kind::destination);
  EXPECT_EQ(kind_of("10.0.0.2", 444), route_kind::passthrough);
  EXPECT_EQ(kind_of("240.0.0.9", 444), route_kind::refused);
  EXPECT_THAT(warnings, testing::ElementsAre(testing::HasSubstr("already in use"),
                                             testing::HasSubstr("Host header")));
}

TEST_F(transparent_routing, host_names_are_matched_only_by_tls) {
  EXPECT_EQ(kind_of("10.0.0.9", 443), route_kind::needs_server_name);
  EXPECT_EQ(kind_of("10.0.0.9", 443, "pay.example"), route_kind::destination);
  EXPECT_EQ(kind_of("10.0.0.9", 443, "other.example"), route_kind::passthrough);
  EXPECT_EQ(kind_of("10.0.0.9", 80, "pay.example"), route_kind::passthrough);
  EXPECT_EQ(kind_of("10.0.0.9", 80, ""), route_kind::refused);
}

TEST_F(transparent_routing, nothing_passes_through_while_addresses_are_unknown) {
  for (const bool is_partial : {false, true}) {
    config.set_partial(is_partial);
    config.mutable_upstreams(1)->set_unknown(!is_partial);
    EXPECT_EQ(kind_of("10.0.0.9", 22), route_kind::unknown);
    EXPECT_EQ(kind_of("10.0.0.9", 443, "other.example"), route_kind::unknown);
    EXPECT_EQ(kind_of("240.0.0.1", 22), route_kind::service);
  }
  config.Clear();
  EXPECT_EQ(kind_of("10.0.0.1", 22), route_kind::unknown) << "no other mode has the addresses";
}

TEST_F(transparent_routing, keeps_its_routes_while_the_implied_upstreams_are_unknown) {
  const auto before = config;
  config.clear_upstreams();
  config.add_upstreams()->set_name("db");
  keep_implied_upstreams(before, config);
  EXPECT_EQ(kind_of("240.0.0.1", 22), route_kind::service);
  EXPECT_EQ(kind_of("240.0.0.2", 22), route_kind::service);
  EXPECT_EQ(kind_of("10.0.0.2", 443), route_kind::destination);

  config.mutable_upstreams()->DeleteSubrange(1, 1);
  keep_implied_upstreams(before, config);
  EXPECT_EQ(kind_of("240.0.0.2", 22), route_kind::refused) << "the list is known, and lacks it";
}

}  // namespace

}  // namespace troupe::actors::mesh_proxy
