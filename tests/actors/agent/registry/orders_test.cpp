#include "actors/agent/registry/orders.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

using deed = agent_order::deed;

TEST(orders, say_the_same_once_they_have_stood_in_the_catalog) {
  for (const agent_order& given :
       {agent_order{deed::begin_maintenance, "", "new disk"},
        agent_order{deed::begin_maintenance, "web", "new disk"},
        agent_order{deed::end_maintenance, "", ""}, agent_order{deed::end_maintenance, "web", ""},
        agent_order{deed::remove_service, "web", ""}}) {
    const auto check = check_of(given, "n1");
    EXPECT_EQ(check.node(), "n1");
    EXPECT_EQ(check.status(), given.what == deed::end_maintenance ? "passing" : "critical");
    const auto read = order_in(check);
    ASSERT_TRUE(read) << check.ShortDebugString();
    EXPECT_EQ(read->what, given.what);
    EXPECT_EQ(read->service_id, given.service_id);
    EXPECT_EQ(read->reason, given.reason);
  }
}

TEST(orders, are_not_what_an_agent_has_left_behind) {
  auto check = check_of({deed::begin_maintenance, "", "new disk"}, "n1");
  check.set_type("maintenance");
  EXPECT_FALSE(order_in(check));
  check.set_type("order");
  check.set_check_id("service:web");
  EXPECT_FALSE(order_in(check));
}

TEST(orders, are_told_once_and_again_when_they_are_given_again) {
  order_book book;
  messages::HealthChecks catalog;
  auto& check = *catalog.add_checks();
  check = check_of({deed::begin_maintenance, "", "new disk"}, "n1");
  check.set_modify_index(7);
  EXPECT_TRUE(book.has_new(catalog));
  EXPECT_EQ(book.take_new(catalog).size(), 1U);
  EXPECT_FALSE(book.has_new(catalog));
  EXPECT_TRUE(book.take_new(catalog).empty());
  check.set_modify_index(9);
  EXPECT_EQ(book.take_new(catalog).size(), 1U);
}

}  // namespace
}  // namespace troupe::actors
