#include "actors/health_prober/check_alias.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

struct one_check {
  const char* name;
  const char* service_id;
  const char* status;
  const char* output = "";
};

messages::HealthChecks checks_of(std::initializer_list<one_check> list) {
  messages::HealthChecks made;
  for (const auto& each : list) {
    auto& check = *made.add_checks();
    check.set_name(each.name);
    check.set_service_id(each.service_id);
    check.set_status(each.status);
    check.set_output(each.output);
  }
  return made;
}

check_result seen(std::initializer_list<one_check> list) {
  return evaluate_alias({"n1", "web"}, {checks_of(list).checks()});
}

TEST(check_alias, takes_the_worst_of_the_service_and_its_node) {
  EXPECT_EQ(seen({{"a", "web", "passing"}, {"b", "", "passing"}}),
            (check_result{check_status::passing, "All checks passing."}));
  EXPECT_EQ(seen({{"a", "web", "warning", "slow"}, {"b", "web", "passing"}}),
            (check_result{check_status::warning, "Aliased check \"a\" failing: slow"}));
  EXPECT_EQ(seen({{"a", "web", "warning"}, {"b", "", "critical", "gone"}}),
            (check_result{check_status::critical, "Aliased check \"b\" failing: gone"}));
}

TEST(check_alias, passes_over_other_services) {
  EXPECT_EQ(seen({{"a", "db", "critical"}}), passing("No checks found."));
}

TEST(check_alias, is_critical_for_what_is_not_there) {
  const auto others = checks_of({{"a", "db", "passing"}});
  EXPECT_EQ(evaluate_alias({"n1", "web"}, {others.checks(), true}),
            critical("Service web could not be found on node n1"));
  EXPECT_EQ(evaluate_alias({"n1", ""}, {others.checks(), true}),
            critical("Node n1 could not be found"));
}

TEST(check_alias, knows_what_the_catalog_has) {
  messages::NodeServices catalog;
  EXPECT_FALSE(is_registered({"n1", ""}, catalog));
  catalog.mutable_node()->set_node("n1");
  EXPECT_TRUE(is_registered({"n1", ""}, catalog));
  EXPECT_FALSE(is_registered({"n1", "web"}, catalog));
  catalog.add_services()->set_id("web");
  EXPECT_TRUE(is_registered({"n1", "web"}, catalog));
  catalog.mutable_node()->set_node("n2");
  EXPECT_FALSE(is_registered({"n1", "web"}, catalog)) << "another one, whose id begins with n1";
}

}  // namespace
}  // namespace troupe::actors
