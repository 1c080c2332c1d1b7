#include "actors/agent/registry/port_owners.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "messages/json/json_codec.hpp"

namespace troupe::actors {
namespace {

// Each has its own token, and 192.0.2.0/24 is on other hosts.
port_claimant claimant_from(const std::string& json) {
  messages::NodeService service;
  EXPECT_TRUE(messages::from_json(json, service)) << json;
  auto made = claimant_of(service, [](const auto& host) { return !host.starts_with("192.0.2."); });
  made.credential.token = json;
  return made;
}

port_claimant hosted_on_80(const std::string& name, port_use use, const std::string& host) {
  return {.claims = {{use, host, 80}}, .identity = name, .is_hosted = true, .credential = {name}};
}

bool refuses_second(const port_claimant& first, const port_claimant& second) {
  port_owners owners({}, {});
  owners.put("z", first);
  owners.decide([](const auto&) { return false; });
  EXPECT_FALSE(owners.conflict_of({{"z", first}})) << "registering again";
  return owners.conflict_of({{"a", second}}).has_value();
}

bool exclude_each_other(const port_claimant& one, const port_claimant& other) {
  EXPECT_EQ(refuses_second(one, other), refuses_second(other, one));
  return refuses_second(one, other);
}

TEST(port_owners, compare_addresses_by_what_they_may_reach) {
  const auto web = hosted_on_80("web", port_use::listener, "127.0.0.1");
  for (const auto use : {port_use::listener, port_use::target}) {
    for (const auto* host : {"127.0.0.1", "", "0.0.0.0", "::", "0::0", "::ffff:0.0.0.0", "::1",
                             "::ffff:7f00:1", "LocalHost", "127.1", "a.example"})
      EXPECT_TRUE(exclude_each_other(web, hosted_on_80("batch", use, host))) << host;
    for (const auto* host : {"127.0.0.2", "10.0.0.1", "fd00::1"})
      EXPECT_FALSE(exclude_each_other(web, hosted_on_80("batch", use, host))) << host;
  }
}

TEST(port_owners, assume_that_an_application_listens_on_more_than_its_registered_address) {
  const auto on_lan = claimant_from(R"({"Service": "db", "Port": 80, "Address": "10.0.0.1"})");
  const auto on_loopback =
      claimant_from(R"({"Service": "db", "Port": 80, "Address": "127.0.0.3"})");
  const std::map<std::string, bool> reaches_loopback{{"127.0.0.2", false},
                                                     {"10.0.0.2", false},
                                                     {"127.0.0.3", true},
                                                     {"::ffff:127.0.0.1", true},
                                                     {"0.0.0.0", true}};
  for (const auto& [host, reaches] : reaches_loopback) {
    const auto test = hosted_on_80("test", port_use::target, host);
    EXPECT_TRUE(exclude_each_other(on_lan, test)) << host;
    EXPECT_EQ(exclude_each_other(on_loopback, test), reaches) << host;
  }
}

TEST(port_owners, know_each_way_to_name_a_port) {
  struct example {
    std::string fields;
    bool excludes_listener = true;
    bool excludes_target = true;
  };
  const std::string proxy = R"("Kind": "connect-proxy", "Port": 1, "Proxy": )";
  const auto upstream = proxy + R"({"Upstreams": [{"LocalBindPort": 80}]})";
  const example examples[] = {
      {R"("Port": 80)"},
      {R"("Port": 1, "Ports": [{"Name": "admin", "Port": 80}])"},
      {R"("Port": 80, "Address": "10.0.0.1")", false},
      {R"("Port": 80, "Address": "db.example")", false},
      {R"("Port": 80, "Address": "192.0.2.1")", false, false},
      {R"("Port": 80, "Address": "10.0.0.1", "ID": "_nomad-task-1")", false, false},
      {R"("Kind": "connect-proxy", "Port": 80)"},
      {upstream},
      {upstream + R"(, "ID": "_nomad-task-1")", false, false},
      {upstream + R"(, "Address": "192.0.2.1")", false, false},
      {proxy + R"({"LocalServicePort": 80})"},
      {proxy + R"({"Config": {"BindPort": "80"}})"},
      {proxy + R"({"Config": {"bind_port": 80, "bind_address": "127.0.0.2"}})", false, false},
      {proxy + R"({"Config": {"envoy_prometheus_bind_addr": ":80"}})"},
      {proxy + R"({"Config": {"envoy_prometheus_bind_addr": ":80", "hosted": true}})", false,
       false},
      {proxy + R"({"Config": {"bind_port": 80, "hosted": true}}, "ID": "_nomad-task-1")"},
      {R"("Kind": "mesh-gateway", "Port": 1, "Proxy": {"Config": {"hosted": true,
          "envoy_gateway_bind_addresses": {"a": {"Address": "0.0.0.0", "Port": 80}}}})"},
  };
  for (const auto& each : examples) {
    SCOPED_TRACE(each.fields);
    const auto other = claimant_from(fmt::format(R"({{"Service": "db", {}}})", each.fields));
    EXPECT_EQ(exclude_each_other(other, hosted_on_80("web", port_use::listener, "127.0.0.1")),
              each.excludes_listener);
    EXPECT_EQ(exclude_each_other(other, hosted_on_80("web", port_use::target, "127.0.0.1")),
              each.excludes_target);
    EXPECT_EQ(exclude_each_other(other, other), other.is_hosted);
  }
}

TEST(port_owners, let_one_token_or_a_file_give_an_application_a_second_name) {
  const auto db = claimant_from(R"({"Service": "db", "Port": 80})");
  auto by_token = hosted_on_80("replica", port_use::target, "127.0.0.1");
  auto by_file = by_token;
  by_token.credential = db.credential;
  by_file.is_from_file = true;
  EXPECT_FALSE(exclude_each_other(db, by_token));
  EXPECT_FALSE(exclude_each_other(db, by_file));
}

TEST(port_owners, keep_an_upstream_off_the_port_of_another_instance_of_its_service) {
  auto listens = hosted_on_80("web", port_use::listener, "127.0.0.1");
  listens.claims.front().is_upstream = true;
  auto forwards = hosted_on_80("web", port_use::target, "localhost");
  EXPECT_TRUE(exclude_each_other(listens, forwards));
  EXPECT_FALSE(exclude_each_other(listens, hosted_on_80("web", port_use::target, "app.example")));
  for (const bool is_hosted : {true, false}) {
    listens.is_hosted = is_hosted;
    forwards.is_hosted = !is_hosted;
    EXPECT_TRUE(exclude_each_other(listens, forwards));
  }
}

TEST(port_owners, protect_a_service_that_has_lost_its_port) {
  port_owners owners({}, {{80, {"listens", "forwards"}}});
  owners.put("listens", hosted_on_80("test", port_use::listener, "127.0.0.2"));
  owners.put("forwards", hosted_on_80("test", port_use::target, "127.0.0.1"));
  owners.put("db", claimant_from(R"({"Service": "db", "Port": 80})"));
  owners.decide([](const auto&) { return false; });
  EXPECT_EQ(owners.conflicts().at("db").owner, "listens");
  EXPECT_EQ(owners.conflicts().at("forwards").owner, "db");
}

TEST(port_owners, keep_the_place_of_a_proxy_until_its_central_configuration_is_known) {
  port_owners owners({}, {{80, {"gone", "web", "batch"}}, {81, {"gone"}}});
  owners.put("batch", hosted_on_80("batch", port_use::listener, ""));
  owners.decide([](const auto& id) { return id == "web"; });
  owners.put("web", hosted_on_80("web", port_use::listener, ""));
  owners.decide([](const auto&) { return false; });
  EXPECT_EQ(owners.conflicts().at("batch").owner, "web");
  EXPECT_EQ(owners.queues(), (port_owners::queue_map{{80, {"web", "batch"}}}));
}

}  // namespace
}  // namespace troupe::actors
