#include "actors/agent/registry/exposed_checks.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace troupe::actors::exposed_checks_cases {
namespace {

using testing::AnyOf;
using testing::ElementsAre;
using testing::IsEmpty;

class exposed_checks_test : public testing::Test {
 protected:
  exposed_checks_test() {
    planned_service web;
    web.service.set_id("web1");
    web.service.set_service("web");
    state.put_service(web, definition_origin::api, false);
  }
  void put_proxy(bool exposes, const std::string& destination = "web") {
    planned_service planned;
    planned.service.set_id("proxy");
    planned.service.set_kind("connect-proxy");
    planned.service.set_address("fd00::1");
    auto& proxy = *planned.service.mutable_proxy();
    proxy.set_destination_service_name(destination);
    proxy.set_destination_service_id("web1");
    proxy.mutable_expose()->set_checks(exposes);
    state.put_service(planned, definition_origin::api, false);
    exposed.note_proxy("proxy");
  }
  messages::CheckDefinition put_check(const std::string& id, const std::string& target) {
    planned_check planned;
    planned.shown.set_check_id(id);
    planned.shown.set_service_id("web1");
    planned.definition.set_id(id);
    *(target.starts_with("http") ? planned.definition.mutable_http()
                                 : planned.definition.mutable_grpc()) = target;
    state.put_check(planned, "", definition_origin::api);
    exposed.note_check(id, "web1");
    return planned.definition;
  }

  std::mt19937_64 random{std::mt19937_64::default_seed};
  local_state state{{}, random};
  exposed_checks exposed{{100, 101}};
};

TEST_F(exposed_checks_test, reroutes_http_and_grpc_but_not_tls) {
  put_proxy(true);
  const auto http = put_check("a", "http://me:p%40ss@10.0.0.1:80/health?to=a@b");
  const auto grpc = put_check("b", "10.0.0.1:90/service");
  const auto tls = put_check("c", "https://10.0.0.1/health");
  EXPECT_THAT(exposed.settle(state).checks, ElementsAre("a", "b"));
  EXPECT_THAT(exposed.address_of("a"), AnyOf("[fd00::1]:100", "[fd00::1]:101"));
  EXPECT_EQ(exposed.rerouted(http).value_or(http).http(),
            "http://me:p%40ss@" + exposed.address_of("a") + "/health?to=a@b");
  EXPECT_EQ(exposed.rerouted(grpc).value_or(grpc).grpc(), exposed.address_of("b") + "/service");
  EXPECT_FALSE(exposed.rerouted(tls));
  auto proxy = *state.find_service("proxy");
  exposed.add_paths(proxy);
  const auto& paths = proxy.proxy().expose().paths();
  ASSERT_EQ(paths.size(), 2);
  EXPECT_EQ(paths[0].path(), "/health");
  EXPECT_EQ(paths[1].local_path_port(), 90);
  EXPECT_EQ(paths[1].protocol(), "http2");
}

TEST_F(exposed_checks_test, keeps_ports_and_passes_a_freed_one_on) {
  put_proxy(true);
  for (const char* id : {"a", "b", "c"})
    put_check(id, "http://10.0.0.1/");
  EXPECT_THAT(exposed.settle(state).without_port, ElementsAre("c"));
  const int port = exposed.port_of("a");
  put_check("a", "http://10.0.0.1/other");
  const auto changed = exposed.settle(state);
  EXPECT_THAT(changed.checks, ElementsAre("a"));
  EXPECT_THAT(changed.without_port, IsEmpty());
  EXPECT_EQ(exposed.port_of("a"), port);
  state.remove_check("a");
  exposed.note_service("web1");
  EXPECT_THAT(exposed.settle(state).proxies, ElementsAre("proxy"));
  EXPECT_EQ(exposed.port_of("c"), port);
  put_proxy(false);
  EXPECT_THAT(exposed.settle(state).checks, ElementsAre("b", "c"));
  EXPECT_EQ(exposed.port_of("b"), 0);
}

TEST_F(exposed_checks_test, a_proxy_of_another_service_cannot_take_the_checks) {
  put_proxy(true, "other");
  put_check("a", "http://10.0.0.1/");
  EXPECT_THAT(exposed.settle(state).checks, IsEmpty());
}

}  // namespace
}  // namespace troupe::actors::exposed_checks_cases
