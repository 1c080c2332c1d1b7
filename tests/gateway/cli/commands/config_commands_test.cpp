// config read, list, write, delete; services export and exported-services.
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/gateway/cli/played_agent.hpp"
#include "tests/support/temporary_directory.hpp"

namespace troupe::gateway::cli::config_cases {
namespace {

using testing::command_test;
using ::testing::HasSubstr;
using testing::outcome;

class config_command : public command_test {
 protected:
  outcome run(lines words) {
    words.insert(words.begin() + 2, "-http-addr=" + agent_.address());
    return run_as_typed(std::move(words));
  }

  // Without the bodies.
  lines asked() const {
    auto all = agent_.asked();
    for (auto& each : all)
      each.resize(std::min(each.find(" {"), each.size()));
    return all;
  }

  std::string file(const std::string& text) {
    const auto path = folder_.path() / "entry.hcl";
    std::ofstream(path) << text;
    return path.string();
  }

  tests::temporary_directory folder_;
};

constexpr const char* resolver = "Kind = \"service-resolver\"\nName = \"web\"\n";

TEST_F(config_command, writes_what_stands_in_a_file) {
  agent_.answers({200, "true"});
  const auto seen = run({"config", "write", file(resolver)});
  EXPECT_EQ(seen.out, "Config entry written: service-resolver/web\n") << seen.err;
  agent_.answers({200, "false"});
  const auto late = run({"config", "write", "-cas", "-modify-index=7", file(resolver)});
  EXPECT_EQ(late.exit_code, 1);
  EXPECT_EQ(late.err, "Config entry not updated: service-resolver/web\n");
  EXPECT_EQ(asked(), (lines{"PUT /v1/config", "PUT /v1/config?cas=7"}));
  EXPECT_THAT(run({"config", "write", file("Kind = \"service-resolver\"\nZed = 1")}).err,
              HasSubstr("invalid config key \"Zed\""));
  EXPECT_EQ(run({"config", "write"}).exit_code, 1);
}

TEST_F(config_command, reads_and_lists) {
  agent_.answers({200, R"({"Kind":"service-resolver","Name":"web"})"});
  EXPECT_EQ(run({"config", "read", "-kind=service-resolver", "-name=web"}).out,
            "{\n    \"Kind\": \"service-resolver\",\n    \"Name\": \"web\"\n}\n");
  agent_.answers({200, R"([{"Name":"a"},{"Name":"b"}])"});
  EXPECT_EQ(run({"config", "list", "-kind=service-resolver", "-filter=Name != c"}).out, "a\nb\n");
  EXPECT_EQ(asked(), (lines{"GET /v1/config/service-resolver/web",
                            "GET /v1/config/service-resolver?filter=Name%20%21%3D%20c"}));
  agent_.answers({200, R"([{"Name":"a"},7,{"Name":"b"}])"});
  EXPECT_EQ(run({"config", "list", "-kind=service-resolver"}).exit_code, 1);
  EXPECT_EQ(run({"config", "read", "-kind=a"}).err, "Must specify the -name parameter\n");
  EXPECT_EQ(run({"config", "list"}).err, "Must specify the -kind parameter\n");
}

TEST_F(config_command, deletes_by_name_or_by_file) {
  agent_.answers({200, "{}"});
  agent_.answers({200, "{}"});
  EXPECT_EQ(run({"config", "delete", "-kind=service-resolver", "-name=web"}).out,
            "Config entry deleted: service-resolver/web\n");
  EXPECT_EQ(run({"config", "delete", "-filename=" + file(resolver)}).exit_code, 0);
  EXPECT_EQ(asked(), (lines{"DELETE /v1/config/service-resolver/web",
                            "DELETE /v1/config/service-resolver/web"}));
  EXPECT_EQ(run({"config", "delete"}).err, "Must specify the -kind or -filename parameter\n");
  EXPECT_EQ(run({"config", "delete", "-kind=a", "-name=b", "-cas"}).err,
            "Must specify a -modify-index greater than 0 with -cas\n");
}

TEST_F(config_command, services_export_adds_to_what_is_exported) {
  agent_.answers({404, "Config entry not found"});
  agent_.answers({200, "true"});
  agent_.answers({200, "[]"});
  agent_.answers({200, "{}"});
  EXPECT_EQ(run({"services", "export", "-name=web", "-consumer-peers=east,west"}).out,
            "Exported service \"web\" to east, west\n");
  agent_.answers({200, R"({"Kind":"exported-services","Name":"default","ModifyIndex":9})"});
  agent_.answers({200, "false"});
  EXPECT_THAT(run({"services", "export", "-name=web", "-consumer-peers=east"}).err,
              HasSubstr("try again"));
  EXPECT_EQ(asked(),
            (lines{"GET /v1/config/exported-services/default?primary=", "PUT /v1/config?cas=0",
                   "GET /v1/peerings", "GET /v1/catalog/services", "GET /v1/discovery-chain/web",
                   "GET /v1/config/exported-services/default?primary=", "PUT /v1/config?cas=9"}));
  EXPECT_THAT(run({"services", "export", "-name=web"}).err, HasSubstr("-consumer-peers"));
}

TEST_F(config_command, services_exported_services_names_the_peers) {
  agent_.answers({200, R"([{"Service":"web","Consumers":{"Peers":["east","west"]}}])"});
  EXPECT_EQ(run({"services", "exported-services"}).out,
            "Service  Consumer Peers\nweb      east, west\n");
  agent_.answers({200, "[]"});
  EXPECT_EQ(run({"services", "exported-services"}).out, "No exported services found\n");
}

}  // namespace
}  // namespace troupe::gateway::cli::config_cases
