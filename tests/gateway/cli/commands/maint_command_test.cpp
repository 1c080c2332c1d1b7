#include <gtest/gtest.h>

#include "tests/gateway/cli/played_agent.hpp"

namespace troupe::gateway::cli {
namespace {

using testing::command_test;

class maint_command : public command_test {};

TEST_F(maint_command, lists_what_is_out_of_use) {
  agent_.answers({200, R"({"_node_maintenance":{"Node":"n1","Notes":"new disk"},)"
                       R"("_service_maintenance:web-1":{"ServiceID":"web-1","Notes":"why"},)"
                       R"("other":{"Notes":"no"}})"});
  const auto seen = run({"maint"});
  EXPECT_EQ(
      seen.out,
      "Node:\n  Name:   n1\n  Reason: new disk\n\nService:\n  ID:     web-1\n  Reason: why\n\n");
  EXPECT_EQ(agent_.asked(), (lines{"GET /v1/agent/checks"}));
}

TEST_F(maint_command, changes_the_node_or_a_service) {
  EXPECT_EQ(run({"maint", "-enable", "-reason=a b"}).out, "Node maintenance is now enabled\n");
  EXPECT_EQ(run({"maint", "-disable", "-service=a/b"}).out,
            "Service maintenance is now disabled for \"a/b\"\n");
  EXPECT_EQ(agent_.asked(), (lines{"PUT /v1/agent/maintenance?enable=true&reason=a%20b",
                                   "PUT /v1/agent/service/maintenance/a%2Fb?enable=false"}));
}

TEST_F(maint_command, concerns_another_node_by_its_name) {
  agent_.answers({200, R"([{"CheckID":"_node_maintenance","Status":"critical",)"
                       R"("Node":"app 6","Notes":"new disk"},)"
                       R"({"CheckID":"_service_maintenance:a","Status":"passing","ServiceID":"a"},)"
                       R"({"CheckID":"other","Status":"critical"}])"});
  EXPECT_EQ(run({"maint", "-node=app 6"}).out, "Node:\n  Name:   app 6\n  Reason: new disk\n\n");
  EXPECT_EQ(run({"maint", "-disable", "-service=a", "-node=app 6"}).out,
            "Service maintenance is now disabled for \"a\"\n");
  EXPECT_EQ(agent_.asked(),
            (lines{"GET /v1/health/node/app%206",
                   "PUT /v1/agent/service/maintenance/a?enable=false&node=app%206"}));
}

TEST_F(maint_command, refuses_what_makes_no_sense_before_asking_anybody) {
  EXPECT_EQ(run({"maint", "-enable", "-disable"}).err,
            "Only one of -enable or -disable may be provided\n");
  EXPECT_EQ(run({"maint", "-reason=x"}).err, "Reason may only be provided with -enable\n");
  EXPECT_EQ(run({"maint", "-service=x"}).err, "Service requires either -enable or -disable\n");
  EXPECT_TRUE(agent_.asked().empty());
}

}  // namespace
}  // namespace troupe::gateway::cli
