#include "messages/mesh/central_config.hpp"

#include <initializer_list>
#include <string>

#include <gtest/gtest.h>

#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/service_config.pb.h"
#include "messages/json/json_codec.hpp"

namespace troupe::messages::central_config_cases {
namespace {

NodeService sidecar(const std::string& proxy = "{}") {
  NodeService service;
  service.set_kind("connect-proxy");
  service.set_service("web-proxy");
  EXPECT_TRUE(from_json(proxy, *service.mutable_proxy()));
  service.mutable_proxy()->set_destination_service_name("web");
  return service;
}

ServiceConfigEntries entries(std::initializer_list<const char*> texts) {
  ServiceConfigEntries all;
  for (const auto* text : texts) {
    const auto entry = config_entries::read_hcl(text);
    if (entry)
      *all.add_entries() = *entry;
    else
      ADD_FAILURE() << entry.error().detail;
  }
  return all;
}

TEST(central_config, changes_nothing_without_entries_that_apply) {
  const auto service = sidecar(R"({"Upstreams": [{"DestinationName": "db"}]})");
  const auto other = entries({R"(kind = "service-defaults" name = "web-proxy" protocol = "http")"});
  EXPECT_EQ(merge_central_config(service, other).SerializeAsString(), service.SerializeAsString());
  auto typical = service;
  typical.clear_kind();
  EXPECT_FALSE(merge_central_config(typical, other).proxy().has_config());
  auto gateway = service;
  gateway.set_kind("ingress-gateway");
  EXPECT_EQ(to_json(merge_central_config(gateway, other).proxy().config()),
            R"({"protocol":"http"})");
}

TEST(central_config, ranks_the_registration_over_service_defaults_over_proxy_defaults) {
  const auto proxy =
      merge_central_config(
          sidecar(R"({"Config": {"max_inbound_connections": 0, "deep": {"a": 1}},
                      "TransparentProxy": {"OutboundListenerPort": 1}})"),
          entries({R"(kind = "proxy-defaults" mode = "transparent" mutual_tls_mode = "strict"
                      config { protocol = "grpc" hosted = true deep { a = 2 b = 2 } }
                      transparent_proxy { outbound_listener_port = 3 dialed_directly = true }
                      mesh_gateway { mode = "local" }
                      expose { checks = true paths { path = "/global" } })",
                   R"(kind = "service-defaults" name = "WEB" protocol = "http" mode = "direct"
                      max_inbound_connections = 9 expose { paths { path = "/own" } })"}))
          .proxy();
  EXPECT_EQ(to_json(proxy.config()),
            R"({"deep":{"a":1,"b":2},"max_inbound_connections":0,"protocol":"http"})");
  EXPECT_EQ(proxy.mode(), "direct");
  EXPECT_EQ(proxy.mutual_tls_mode(), "strict");
  EXPECT_EQ(proxy.mesh_gateway().mode(), "local");
  EXPECT_EQ(to_json(proxy.expose()), R"({"Checks":true,"Paths":[{"Path":"/own"}]})");
  EXPECT_EQ(to_json(proxy.transparent_proxy()),
            R"({"OutboundListenerPort":1,"DialedDirectly":true})");
}

TEST(central_config, ranks_the_settings_of_upstreams) {
  const auto service = sidecar(R"({"MeshGateway": {"Mode": "none"}, "Upstreams": [
      {"DestinationName": "a"}, {"DestinationName": "b"}, {"DestinationName": "c"},
      {"DestinationName": "c", "Config": {"protocol": "tcp"}, "MeshGateway": {"Mode": "local"}},
      {"DestinationName": "c", "DestinationPeer": "west"},
      {"DestinationName": "d", "DestinationType": "prepared_query"}]})");
  const auto proxy =
      merge_central_config(service,
                           entries({R"(kind = "proxy-defaults" config { protocol = "http" })",
                                    R"(kind = "service-defaults" name = "b" protocol = "grpc")",
                                    R"(kind = "service-defaults" name = "c" protocol = "grpc")",
                                    R"(kind = "service-defaults" name = "web" upstream_config {
                                 defaults { connect_timeout_ms = 5 mesh_gateway { mode = "local" } }
                                 overrides { name = "c" protocol = "http2"
                                             limits { max_connections = 0 }
                                             mesh_gateway { mode = "remote" } } })"}))
          .proxy();
  std::string shown;
  for (const auto& upstream : proxy.upstreams())
    shown += upstream.mesh_gateway().mode() + " " + to_json(upstream.config()) + "\n";
  EXPECT_EQ(shown, R"(none {"connect_timeout_ms":5,"protocol":"http"}
none {"connect_timeout_ms":5,"protocol":"grpc"}
remote {"connect_timeout_ms":5,"limits":{"MaxConnections":0},"protocol":"http2"}
local {"connect_timeout_ms":5,"limits":{"MaxConnections":0},"protocol":"tcp"}
none {"connect_timeout_ms":5}
 {}
)");
  EXPECT_EQ(central_config_query(service).ShortDebugString(),
            R"(service: "web" upstreams: "a" upstreams: "b" upstreams: "c")");
}

TEST(central_config, adds_upstreams_to_a_transparent_proxy_once) {
  const auto central = entries({R"(kind = "service-defaults" name = "web" upstream_config {
                                     defaults { connect_timeout_ms = 5 }
                                     overrides { name = "db" protocol = "grpc" } })"});
  EXPECT_EQ(merge_central_config(sidecar(), central).proxy().upstreams_size(), 0);
  const auto merged = merge_central_config(sidecar(R"({"Mode": "transparent"})"), central);
  ASSERT_EQ(merged.proxy().upstreams_size(), 2);
  EXPECT_EQ(merged.proxy().upstreams(0).destination_name(), "*");
  EXPECT_TRUE(merged.proxy().upstreams(1).centrally_configured());
  EXPECT_EQ(to_json(merged.proxy().upstreams(1).config()),
            R"({"connect_timeout_ms":5,"protocol":"grpc"})");
  EXPECT_EQ(to_json(merge_central_config(merged, central)), to_json(merged));
}

}  // namespace
}  // namespace troupe::messages::central_config_cases
