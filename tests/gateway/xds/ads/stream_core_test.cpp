#include "gateway/xds/ads/stream_core.hpp"

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace troupe::gateway::xds {
namespace {

using namespace std::chrono_literals;
using enum resource_type;
using texts = std::vector<std::string>;

class stream_core_test : public testing::Test {
 protected:
  void put(resource_type type, const std::string& name, const std::string& bytes,
           texts children = {}) {
    wanted.of(type)[name] = {bytes, std::move(children)};
  }
  void request(resource_type type, texts names = {}) {
    discovery_request made;
    made.type = type;
    made.subscribe = subscribed[type] = std::move(names);
    ASSERT_TRUE(core.on_request(std::move(made), 0));
  }
  void resume(resource_type type, const texts& names) {
    discovery_request made;
    made.type = type;
    made.has_resources = true;
    if (type != cluster && type != listener)
      made.subscribe = subscribed[type] = names;
    for (const auto& name : names)
      made.initial_versions.emplace_back(name, "old");
    ASSERT_TRUE(core.on_request(std::move(made), 0));
  }
  void acknowledge(resource_type type, std::optional<std::string> error = std::nullopt) {
    discovery_request made;
    made.type = type;
    if (core.variant() == protocol_variant::sotw)
      made.subscribe = subscribed[type];
    made.nonce = nonces[type];
    made.error = std::move(error);
    ASSERT_TRUE(core.on_request(std::move(made), 7));
  }
  // One line a response: "cluster db -old".
  texts sent() {
    core.set_store(resource_store(wanted, pool));
    texts lines;
    while (const auto response = core.next_response(now)) {
      nonces[response->type] = response->nonce;
      auto& line = lines.emplace_back(name_of(response->type));
      for (const auto& each : response->resources)
        line += " " + each->name;
      for (const auto& name : response->removed)
        line += " -" + name;
    }
    return lines;
  }
  void start() {
    put(secret, "leaf", "1");
    put(cluster, "db", "1", {"db"});
    put(endpoints, "db", "1");
    put(extension, "rbac", "1");
    put(listener, "in", "1");
    put(listener, "out", "1", {"web"});
    put(route, "web", "1");
    request(secret, {"leaf"});
    request(cluster);
    request(endpoints, {"db"});
    request(extension, {"rbac"});
    request(listener);
    request(route, {"web"});
    ASSERT_EQ(sent(), (texts{"secret leaf", "cluster db", "endpoints db", "extension rbac"}));
    for (const auto type : {secret, cluster, endpoints, extension})
      acknowledge(type);
    ASSERT_EQ(sent(), (texts{"listener in out", "route web"}));
    ASSERT_FALSE(core.is_in_sync());
    acknowledge(listener);
    acknowledge(route);
    ASSERT_EQ(sent(), texts());
    ASSERT_TRUE(core.is_in_sync());
  }
  void replace_the_cluster() {
    wanted.of(cluster).clear();
    wanted.of(endpoints).clear();
    put(cluster, "v2", "1", {"v2"});
    put(endpoints, "v2", "1");
    put(route, "web", "2");
  }

  stream_core core{protocol_variant::delta};
  resource_pool pool;
  resource_set wanted;
  std::map<resource_type, std::string> nonces;
  std::map<resource_type, texts> subscribed;
  stream_core::time_point now;
};

TEST_F(stream_core_test, makes_before_it_breaks) {
  start();
  replace_the_cluster();
  EXPECT_EQ(sent(), texts{"cluster v2"});
  request(endpoints, {"v2"});
  EXPECT_EQ(sent(), texts{"endpoints v2"});
  acknowledge(endpoints);
  EXPECT_EQ(sent(), texts());
  acknowledge(cluster);
  EXPECT_EQ(sent(), texts{"route web"});
  acknowledge(route);
  EXPECT_EQ(sent(), (texts{"cluster -db", "endpoints -db"}));
}

TEST_F(stream_core_test, state_of_the_world_keeps_a_cluster_until_the_routes_have_left_it) {
  core = stream_core(protocol_variant::sotw);
  start();
  replace_the_cluster();
  EXPECT_EQ(sent(), texts{"cluster db v2"});
  acknowledge(cluster);
  EXPECT_EQ(sent(), texts{"route web"});
  acknowledge(route);
  EXPECT_EQ(sent(), texts{"cluster v2"});
}

TEST_F(stream_core_test, a_placeholder_goes_only_to_a_client_that_has_nothing) {
  for (const auto variant : {protocol_variant::delta, protocol_variant::sotw}) {
    core = stream_core(variant);
    wanted.of(endpoints) = {{"had", {"", {}, true}}, {"new", {"", {}, true}}};
    resume(endpoints, {"had"});
    request(endpoints, {"had", "new"});
    EXPECT_EQ(sent(), texts{"endpoints new"});
    acknowledge(endpoints);
    put(endpoints, "had", "");
    EXPECT_EQ(sent(), texts{"endpoints had"}) << "known to be empty";
  }
}

TEST_F(stream_core_test, a_partial_state_removes_no_cluster_and_delays_no_intention) {
  for (const auto variant : {protocol_variant::delta, protocol_variant::sotw}) {
    core = stream_core(variant);
    wanted.set_partial(true);
    put(extension, "rbac", "deny");
    resume(cluster, {"db"});
    resume(extension, {"rbac"});
    EXPECT_EQ(sent(), texts{"extension rbac"});
    acknowledge(extension);
    now += 1h;
    EXPECT_EQ(sent(), texts());
    wanted.set_partial(false);
    EXPECT_EQ(sent(), texts{variant == protocol_variant::delta ? "cluster -db" : "cluster"});
  }
}

TEST_F(stream_core_test, a_changed_parent_brings_its_children_again) {
  start();
  put(cluster, "db", "2", {"db"});
  EXPECT_EQ(sent(), (texts{"cluster db", "endpoints db"}));
  acknowledge(cluster);
  acknowledge(endpoints);
  put(listener, "out", "2", {"web"});
  EXPECT_EQ(sent(), (texts{"listener out", "route web"}));
}

TEST_F(stream_core_test, a_missing_ack_delays_no_deny_and_nothing_else_for_long) {
  start();
  put(cluster, "slow", "1");
  put(route, "web", "2");
  EXPECT_EQ(sent(), texts{"cluster slow"});
  put(extension, "rbac", "deny");
  wanted.of(listener).erase("in");
  EXPECT_EQ(sent(), (texts{"extension rbac", "listener -in"}));
  now += stream_core::ack_timeout - 1ms;
  EXPECT_EQ(sent(), texts());
  EXPECT_TRUE(core.is_waiting());
  now += 1ms;
  EXPECT_EQ(sent(), texts{"route web"});
  EXPECT_FALSE(core.is_waiting());
}

TEST_F(stream_core_test, a_rejected_resource_is_isolated_and_keeps_the_clusters) {
  start();
  put(listener, "in", "deny");
  put(listener, "bad", "1");
  EXPECT_EQ(sent(), texts{"listener bad in"});
  acknowledge(listener, "invalid");
  EXPECT_EQ(sent(), texts{"listener bad"});
  acknowledge(listener, "invalid");
  EXPECT_EQ(sent(), texts{"listener in"});
  acknowledge(listener);
  EXPECT_EQ(sent(), texts());
  ASSERT_EQ(core.take_new_rejections().size(), 1);
  EXPECT_EQ(core.rejections().at(0).name, "bad");
  EXPECT_FALSE(core.is_in_sync());

  wanted.of(cluster).clear();
  wanted.of(extension).clear();
  EXPECT_EQ(sent(), texts{"extension -rbac"}) << "an old listener may still use the cluster";
  acknowledge(extension);
  put(listener, "bad", "2");
  EXPECT_EQ(sent(), texts{"listener bad"});
  acknowledge(listener);
  EXPECT_EQ(sent(), texts{"cluster -db"});
  EXPECT_TRUE(core.rejections().empty());
}

TEST_F(stream_core_test, a_rejected_resource_is_retried_with_backoff_and_reported_once) {
  for (const auto variant : {protocol_variant::delta, protocol_variant::sotw}) {
    core = stream_core(variant);
    put(listener, "in", "1");
    request(listener);
    for (const auto delay : {1s, 2s, 4s, 8s, 16s, 30s, 30s}) {
      EXPECT_EQ(sent(), texts{"listener in"});
      acknowledge(listener, "in use");
      EXPECT_EQ(sent(), texts());
      now += delay - 1ms;
      EXPECT_EQ(sent(), texts());
      now += 1ms;
    }
    EXPECT_EQ(sent(), texts{"listener in"});
    EXPECT_TRUE(core.has_rejections());
    acknowledge(listener);
    EXPECT_TRUE(core.is_in_sync());
    EXPECT_EQ(core.take_new_rejections().size(), 1);
  }
}

TEST_F(stream_core_test, what_envoy_would_acknowledge_without_loading_is_not_retried) {
  start();
  put(secret, "leaf", "2");
  put(extension, "rbac", "2");
  EXPECT_EQ(sent().size(), 2);
  acknowledge(secret, "invalid");
  acknowledge(extension, "invalid");
  EXPECT_EQ(sent(), texts());
  now += 1h;
  EXPECT_EQ(sent(), texts());
  EXPECT_EQ(core.rejections().size(), 2);
}

TEST_F(stream_core_test, a_new_filter_chain_waits_for_its_intentions) {
  start();
  put(extension, "rbac", "deny");
  put(listener, "in", "2");
  EXPECT_EQ(sent(), texts{"extension rbac"});
  acknowledge(extension);
  EXPECT_EQ(sent(), texts{"listener in"});
}

TEST_F(stream_core_test, a_reconnected_client_gets_only_the_difference) {
  put(cluster, "db", "1", {"db"});
  put(endpoints, "db", "1");
  const auto reconnect = [this](resource_type type, texts names, const texts& known) {
    discovery_request made;
    made.type = type;
    made.subscribe = std::move(names);
    for (const auto& name : known)
      made.initial_versions.emplace_back(name, version_of("1"));
    ASSERT_TRUE(core.on_request(std::move(made), 0));
  };
  reconnect(cluster, {}, {"db", "old"});
  reconnect(endpoints, {"db"}, {"db"});
  EXPECT_EQ(sent(), texts{"cluster -old"});
  request(endpoints, {"db"});
  EXPECT_EQ(sent(), texts{"endpoints db"}) << "it may have dropped what it subscribes to again";

  core = stream_core(protocol_variant::delta);
  reconnect(endpoints, {"db"}, {"db"});
  EXPECT_EQ(sent(), texts{"endpoints db"}) << "no cluster request: a cluster is warming";
}

TEST_F(stream_core_test, subscriptions_are_answered_ended_and_bounded) {
  request(listener);
  EXPECT_FALSE(core.next_response(now));
  request(endpoints, {"unknown"});
  EXPECT_EQ(sent(), (texts{"endpoints -unknown", "listener"}));
  acknowledge(endpoints);

  discovery_request made;
  made.type = endpoints;
  made.unsubscribe = {"unknown"};
  ASSERT_TRUE(core.on_request(made, 0));
  put(endpoints, "unknown", "1");
  EXPECT_EQ(sent(), texts());

  made.subscribe = {std::string(stream_core::xds_subscription_bytes_max / 2, 'a')};
  EXPECT_TRUE(core.on_request(made, 0));
  made.type = route;
  const auto refused = core.on_request(made, 0);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, messages::errc::too_many_requests);
}

TEST_F(stream_core_test, streams_share_equal_resources) {
  put(cluster, "db", "1");
  const resource_store one(wanted, pool);
  EXPECT_EQ(one.of(cluster), resource_store(wanted, pool).of(cluster));
  put(cluster, "db", "2");
  EXPECT_NE(one.of(cluster)[0]->version, resource_store(wanted, pool).of(cluster)[0]->version);
}

}  // namespace
}  // namespace troupe::gateway::xds
