#include "actors/agent/watches/watch_plan.hpp"

#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

namespace troupe::actors::watches {
namespace {

messages::result<watch_plan> parse(const std::string& json) {
  google::protobuf::Struct given;
  EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(json, &given).ok()) << json;
  return parse_watch(given);
}

struct target_case {
  std::string given;
  std::string target;
};

TEST(watch_plan, asks_what_each_type_watches) {
  const target_case cases[] = {
      {R"("type": "key", "key": "a/b c")", "/v1/kv/a%2Fb%20c?"},
      {R"("type": "key", "key": "/a", "stale": true, "datacenter": "dc2")",
       "/v1/kv/a?&dc=dc2&stale"},
      {R"("type": "keyprefix", "prefix": "app/")", "/v1/kv/app%2F?recurse"},
      {R"("type": "services")", "/v1/catalog/services?"},
      {R"("type": "nodes", "filter": "Meta.a == b")",
       "/v1/catalog/nodes?&filter=Meta.a%20%3D%3D%20b"},
      {R"("type": "service", "service": "web", "tag": "v1", "passingonly": true)",
       "/v1/health/service/web?&tag=v1&passing"},
      {R"("type": "service", "service": "web", "tag": ["a", "b"])",
       "/v1/health/service/web?&tag=a&tag=b"},
      {R"("type": "checks")", "/v1/health/state/any?"},
      {R"("type": "checks", "state": "critical")", "/v1/health/state/critical?"},
      {R"("type": "checks", "service": "web")", "/v1/health/checks/web?"},
      {R"("type": "event", "name": "deploy")", "/v1/event/list?&name=deploy"},
      {R"("type": "connect_roots")", "/v1/agent/connect/ca/roots?"},
      {R"("type": "connect_leaf", "service": "a/b")", "/v1/agent/connect/ca/leaf/a%2Fb?"},
      {R"("type": "agent_service", "service_id": "web-1")", "/v1/agent/service/web-1?"},
  };
  for (const auto& one : cases) {
    const auto plan = parse("{" + one.given + R"(, "args": ["/bin/true"]})");
    ASSERT_TRUE(plan) << one.given << ": " << plan.error().detail;
    EXPECT_EQ(plan->target, one.target);
  }
}

struct refusal_case {
  std::string given;
  std::string why;
};

TEST(watch_plan, says_what_is_wrong) {
  const refusal_case cases[] = {
      {R"({"args": ["x"]})", "Watch type must be specified"},
      {R"({"type": "zonk", "args": ["x"]})", "Unsupported watch type: zonk"},
      {R"({"type": "connect_leaf", "args": ["x"]})", "Must specify a single service to watch"},
      {R"({"type": "agent_service", "args": ["x"]})", "Must specify a single service ID to watch"},
      {R"({"type": "key", "args": ["x"]})", "Must specify a single key to watch"},
      {R"({"type": "keyprefix", "args": ["x"]})", "Must specify a single prefix to watch"},
      {R"({"type": "service", "args": ["x"]})", "Must specify a single service to watch"},
      {R"({"type": "checks", "service": "a", "state": "b", "args": ["x"]})",
       "Cannot specify service and state"},
      {R"({"type": "nodes"})", "Please define a watch handler"},
      {R"({"type": "nodes", "args": ["x"], "handler": "y"})", "Only one watch handler allowed"},
      {R"({"type": "nodes", "handler_type": "smoke"})", "Handler type 'smoke' not recognized"},
      {R"({"type": "nodes", "args": ["x"], "keys": "a", "zonk": 1})",
       "Invalid parameters: [keys zonk]"},
      {R"({"type": "nodes", "args": ["x"], "stale": "yes"})", "Expecting stale to be a boolean"},
      {R"({"type": "nodes", "args": 5})", "Expecting args to be a string or []string"},
      {R"({"type": "nodes", "handler_type": "http"})",
       "Handler type 'http' requires 'http_handler_config' to be set"},
      {R"({"type": "nodes", "handler_type": "http", "http_handler_config": {}})",
       "Failed to parse 'http_handler_config': Requires 'path' to be set"},
      {R"({"type": "nodes", "handler_type": "http", "http_handler_config": {"path": "x", "timeout": "5"}})",
       "Failed to parse 'http_handler_config': Failed to parse timeout: "
       "time: missing unit in duration \"5\""},
  };
  for (const auto& one : cases) {
    const auto plan = parse(one.given);
    EXPECT_EQ(plan ? "none" : plan.error().detail, one.why) << one.given;
  }
}

TEST(watch_plan, knows_who_is_told) {
  const auto line = parse(R"({"type": "nodes", "handler": "cat > /x"})");
  ASSERT_TRUE(line);
  ASSERT_EQ(line->handler.args_size(), 3);
  EXPECT_EQ(line->handler.args(2), "cat > /x");
  const auto server = parse(R"({"type": "nodes", "handler_type": "http", "http_handler_config": {
      "path": "http://127.0.0.1/", "header": {"X-A": ["1", "2"], "X-B": "3"}, "timeout": "3s",
      "tls_skip_verify": true}})");
  ASSERT_TRUE(server) << server.error().detail;
  EXPECT_EQ(server->handler.http(), "http://127.0.0.1/");
  EXPECT_EQ(server->handler.method(), "POST");
  EXPECT_EQ(server->handler.timeout(), 3'000'000'000);
  EXPECT_TRUE(server->handler.tls_skip_verify());
  EXPECT_EQ(server->handler.header().at("X-A").values_size(), 2);
  EXPECT_EQ(server->handler.header().at("X-B").values(0), "3");
}

TEST(watch_plan, of_who_looks_himself_has_no_handler) {
  google::protobuf::Struct given;
  (*given.mutable_fields())["type"].set_string_value("nodes");
  const auto plan = parse_watch_alone(given);
  ASSERT_TRUE(plan) << plan.error().detail;
  EXPECT_EQ(plan->target, "/v1/catalog/nodes?");
  (*given.mutable_fields())["args"].set_string_value("x");
  EXPECT_EQ(parse_watch_alone(given).error().detail, "Invalid parameters: [args]");
}

}  // namespace
}  // namespace troupe::actors::watches
