// -format=json of the commands that show lists.
#include <gtest/gtest.h>

#include "tests/gateway/cli/played_agent.hpp"

namespace troupe::gateway::cli {
namespace {

using testing::command_test;
using testing::outcome;

class output_format_test : public command_test {
 protected:
  // Compact JSON in, what the command shows out.
  outcome as_json(std::vector<std::string> words, const std::string& answer) {
    agent_.answers({200, answer});
    words.insert(words.end(), {"-http-addr=" + agent_.address(), "-format=json"});
    return run_as_typed(std::move(words));
  }
};

TEST_F(output_format_test, is_the_agents_answer_indented) {
  const auto seen =
      as_json({"operator", "raft", "list-peers"},
              R"({"Servers":[{"Node":"<n1>","Voter":true,"LastIndex":18446744073709551615}],)"
              R"("None":[],"Index":0,"Null":null,"Part":0.5})");
  EXPECT_EQ(seen.exit_code, 0);
  EXPECT_EQ(seen.out, R"({
    "Servers": [
        {
            "Node": "\u003cn1\u003e",
            "Voter": true,
            "LastIndex": 18446744073709551615
        }
    ],
    "None": [],
    "Index": 0,
    "Null": null,
    "Part": 0.5
}
)");
}

TEST_F(output_format_test, has_what_the_table_would_have) {
  const auto members = as_json({"members", "-status=failed"},
                               R"([{"Name":"b","Status":4},{"Name":"a","Status":1}])");
  EXPECT_EQ(members.out, "[\n    {\n        \"Name\": \"b\",\n        \"Status\": 4\n    }\n]\n");
  const auto none = as_json({"members", "-status=left"}, R"([{"Name":"a","Status":1}])");
  EXPECT_EQ(none.out, "[]\n");
  EXPECT_EQ(none.exit_code, 2) << "as without -format";

  const auto services = as_json({"catalog", "services", "-node=n1"},
                                R"({"Node":{},"Services":{"w1":{"Service":"web","Tags":["b"]},)"
                                R"("w2":{"Service":"web","Tags":["a","b"]}}})");
  EXPECT_EQ(services.out, "{\n    \"web\": [\n        \"a\",\n        \"b\"\n    ]\n}\n");

  const auto nodes = as_json({"catalog", "nodes", "-service=web"},
                             R"([{"Node":"n1","ID":"i","Address":"a","Datacenter":"d",)"
                             R"("NodeMeta":{"k":"v"},"ServiceID":"w1"},)"
                             R"({"Node":"n1","Datacenter":"d","ServiceID":"w2"}])");
  EXPECT_EQ(nodes.out, R"([
    {
        "ID": "i",
        "Node": "n1",
        "Address": "a",
        "Datacenter": "d",
        "TaggedAddresses": {},
        "Meta": {
            "k": "v"
        }
    }
]
)");
}

TEST_F(output_format_test, is_json_alone) {
  const auto check = [this](const lines& words, const std::string& body, const std::string& shown) {
    const auto seen = as_json(words, body);
    EXPECT_EQ(seen.out, shown + "\n") << words.front() << ' ' << words.back();
    EXPECT_EQ(seen.err, "") << words.front();
  };
  check({"keyring", "-list"}, "[]", "[]");
  check({"catalog", "datacenters"}, "[]", "[]");
  check({"maint"}, "{}", "{}");
  check({"catalog", "nodes"}, "[]", "[]");
  check({"catalog", "services"}, "{}", "{}");
  check({"info"}, R"({"Stats":{}})", "{}");
  check({"timeline"}, "[]", "[]");
  check({"operator", "usage", "instances"}, R"({"Index":1})", "{\n    \"Index\": 1\n}");
  check({"operator", "autopilot", "get-config"}, R"({"MinQuorum":1})",
        "{\n    \"MinQuorum\": 1\n}");
}

TEST_F(output_format_test, knows_two) {
  const auto seen = run({"members", "-format=xml"});
  EXPECT_EQ(seen.exit_code, 1);
  EXPECT_EQ(seen.err, "Unknown format: xml\n");
  EXPECT_TRUE(agent_.asked().empty());
}

}  // namespace
}  // namespace troupe::gateway::cli
