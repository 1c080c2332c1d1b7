#include <gtest/gtest.h>

#include "actors/gossip_member/requests.hpp"
#include "actors/rpc/router/settling.hpp"

namespace troupe::actors::observer_report_cases {
namespace {

bool is_refused(const std::string& sender, const std::string& datacenter, int nodes) {
  m::ObserverReport report;
  report.set_observer("a");
  report.mutable_context()->mutable_other_node()->set_name(sender);
  report.mutable_context()->mutable_other_node()->set_datacenter(datacenter);
  report.mutable_unresponsive()->Resize(nodes, 0);
  router::settling here;
  here.datacenter = "dc1";
  return rule<m::ObserverReport>::settle(report, here).has_value();
}

TEST(observer_report, is_short_and_comes_from_the_observer_itself) {
  EXPECT_FALSE(is_refused("a", "dc1", 12));
  EXPECT_TRUE(is_refused("a", "dc1", 13));
  EXPECT_TRUE(is_refused("b", "dc1", 1));
  EXPECT_TRUE(is_refused("a", "dc2", 1));
}

}  // namespace
}  // namespace troupe::actors::observer_report_cases
