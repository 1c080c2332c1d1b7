#include "actors/rpc/router/failover_order.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::router::failover_order_cases {
namespace {

using names = std::vector<std::string>;

TEST(failover_order, takes_the_nearest_first_and_then_those_named_each_once) {
  const names known{"near", "middle", "far"};
  messages::QueryFailover wanted;
  EXPECT_EQ(failover_order(wanted, known), names{});
  wanted.set_nearest_n(1);
  for (const auto* named : {"far", "near", "unheard-of"})
    wanted.add_datacenters(named);
  EXPECT_EQ(failover_order(wanted, known), (names{"near", "far"}));
  wanted.set_nearest_n(10);
  EXPECT_EQ(failover_order(wanted, known), known);
}

TEST(failover_order, takes_targets_as_they_stand) {
  messages::QueryFailover wanted;
  wanted.add_targets()->set_datacenter("far");
  wanted.add_targets()->set_peer("a-peer");
  wanted.add_targets()->set_datacenter("near");
  EXPECT_EQ(failover_order(wanted, {"near", "far"}), (names{"far", "near"}));
}

TEST(failover_order, is_what_a_service_says_in_a_word) {
  const names known{"near", "far"};
  EXPECT_EQ(failover_order(named_failover("nearest"), known), known);
  EXPECT_EQ(failover_order(named_failover(" Far ,, unheard-of,near"), known),
            (names{"far", "near"}));
  EXPECT_EQ(failover_order(named_failover(""), known), names{});
}

}  // namespace
}  // namespace troupe::actors::router::failover_order_cases
