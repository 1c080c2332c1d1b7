#include <gtest/gtest.h>

#include "tests/gateway/cli/played_agent.hpp"

namespace troupe::gateway::cli {
namespace {

using testing::command_test;
using testing::outcome;

constexpr auto one =
    R"("dc1":{"Services":10,"ServiceInstances":35,"ConnectServiceInstances":)"
    R"({"terminating-gateway":5,"connect-native":1},"BillableServiceInstances":20,"Nodes":7})";
constexpr auto other = R"("dc2":{"Services":23,"ServiceInstances":11,"ConnectServiceInstances":)"
                       R"({"connect-native":9},"BillableServiceInstances":33,"Nodes":4})";

class usage_test : public command_test {
 protected:
  outcome count(const std::string& datacenters, std::vector<std::string> flags = {}) {
    agent_.answers({200, R"({"Usage":{)" + datacenters + R"(},"Index":7})"});
    std::vector<std::string> words{"operator", "usage", "instances",
                                   "-http-addr=" + agent_.address()};
    words.insert(words.end(), flags.begin(), flags.end());
    return run_as_typed(std::move(words));
  }
};

TEST_F(usage_test, counts_a_datacenter) {
  const auto seen = count(one);
  EXPECT_EQ(seen.exit_code, 0) << seen.err;
  EXPECT_EQ(seen.out,
            "Billable Service Instances Total: 20\n"
            "dc1 Billable Service Instances: 20\n"
            "\n"
            "Billable Services\n"
            "Services      Service instances\n"
            "10            20\n"
            "\n"
            "Nodes\n"
            "Datacenter      Count\n"
            "dc1             7\n"
            "                \n"
            "Total           7\n"
            "\n"
            "Connect Services\n"
            "Type                     Service instances\n"
            "connect-native           1\n"
            "terminating-gateway      5\n");
  EXPECT_EQ(agent_.asked(), lines{"GET /v1/operator/usage"});
}

TEST_F(usage_test, of_several_has_sums) {
  const auto both = std::string(one) + "," + other;
  EXPECT_EQ(count(both, {"-all-datacenters", "-billable"}).out,
            "Billable Service Instances Total: 53\n"
            "dc1 Billable Service Instances: 20\n"
            "dc2 Billable Service Instances: 33\n"
            "\n"
            "Billable Services\n"
            "Datacenter      Services      Service instances\n"
            "dc1             10            20\n"
            "dc2             23            33\n"
            "                              \n"
            "Total           33            53\n"
            "\n"
            "Nodes\n"
            "Datacenter      Count\n"
            "dc1             7\n"
            "dc2             4\n"
            "                \n"
            "Total           11\n"
            "\n");
  EXPECT_EQ(agent_.asked(), lines{"GET /v1/operator/usage?global="});
  EXPECT_EQ(count(both, {"-all-datacenters", "-connect"}).out,
            "Connect Services\n"
            "Datacenter      Type                     Service instances\n"
            "dc1             connect-native           1\n"
            "dc1             terminating-gateway      5\n"
            "dc2             connect-native           9\n"
            "                                         \n"
            "Total                                    15\n");
}

TEST_F(usage_test, takes_one_of_the_two_choices_and_bears_an_answer_of_another_form) {
  const auto both = count(one, {"-billable", "-connect"});
  EXPECT_EQ(both.exit_code, 1);
  EXPECT_EQ(both.err, "Cannot specify both -billable and -connect flags\n");
  EXPECT_EQ(count(R"("dc1":7,"dc2":{"Services":"many","Nodes":1e99})").exit_code, 0);
}

}  // namespace
}  // namespace troupe::gateway::cli
