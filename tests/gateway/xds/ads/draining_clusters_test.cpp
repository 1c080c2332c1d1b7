#include "gateway/xds/ads/draining_clusters.hpp"

#include <string>

#include <gtest/gtest.h>

#include "messages/envoy/listener.pb.h"

namespace troupe::gateway::xds {
namespace {

// One HTTP listener with an inline route to an EDS cluster.
resource_set routed_to(const std::string& name) {
  envoy::config::listener::v3::Listener listener;
  auto& manager = *listener.add_filter_chains()->add_filters()->mutable_typed_config();
  manager.set_type_url("v3.HttpConnectionManager");
  manager.set_value(name);
  resource_set out;
  out.add(resource_type::listener, "in", listener);
  out.of(resource_type::cluster)[name] = {"bytes", {name}};
  out.of(resource_type::endpoints)[name] = {"bytes", {}};
  return out;
}

TEST(draining_clusters, they_stay_for_the_drain_time_and_are_bounded) {
  draining_clusters draining;
  resource_pool pool;
  resource_store store;
  const draining_clusters::time_point start;
  for (int i = 100; i < 200; ++i) {
    auto next = routed_to("c" + std::to_string(i));
    draining.carry_over(store, next, start);
    store = resource_store(next, pool);
  }
  EXPECT_EQ(store.of(resource_type::cluster).size(), draining_clusters::draining_clusters_max + 1);
  EXPECT_TRUE(store.has(resource_type::endpoints, "c198"));

  auto back = routed_to("c198");
  draining.carry_over(store, back, start + std::chrono::seconds{1});
  EXPECT_FALSE(draining.has_expired(start + std::chrono::minutes{10}));
  draining.remove_expired(back, start + draining_clusters::drain_time);
  EXPECT_EQ(back.of(resource_type::cluster).size(), 2U);
  draining.remove_expired(back, start + std::chrono::hours{1});
  EXPECT_TRUE(draining.is_empty());
  EXPECT_EQ(back.of(resource_type::endpoints).size(), 1U);
  EXPECT_TRUE(back.has(resource_type::cluster, "c198"));
}

TEST(draining_clusters, a_gateway_keeps_only_those_of_a_removed_extension) {
  auto previous = routed_to("old");
  previous.of(resource_type::extension)["extension.authz"] = {"calls opa", {}};
  previous.of(resource_type::cluster)["opa"] = {"bytes", {}};
  resource_pool pool;
  auto next = routed_to("new");
  draining_clusters().carry_over(resource_store(previous, pool), next, {}, true);
  EXPECT_TRUE(next.has(resource_type::cluster, "opa"));
  EXPECT_FALSE(next.has(resource_type::cluster, "old"));
}

TEST(draining_clusters, a_listener_without_a_successor_keeps_none) {
  draining_clusters draining;
  resource_pool pool;
  resource_set next;
  draining.carry_over(resource_store(routed_to("old"), pool), next, {});
  EXPECT_TRUE(next.of(resource_type::cluster).empty());
}

}  // namespace
}  // namespace troupe::gateway::xds
