// Commands that read files: services register, kv put, kv import, and -token-file of all.
#include <fstream>

#include <gtest/gtest.h>

#include "messages/agent/agent.pb.h"
#include "messages/hcl/config_text.hpp"
#include "messages/json/json_codec.hpp"
#include "tests/gateway/cli/played_agent.hpp"
#include "tests/support/temporary_directory.hpp"

namespace troupe::gateway::cli {
namespace {

class file_command : public testing::command_test {
 protected:
  std::string path(const std::string& name) const { return directory_.path() / name; }

  std::string file(const std::string& name, std::string_view bytes) const {
    std::ofstream(path(name), std::ios::binary) << bytes;
    return path(name);
  }

  testing::outcome run_words(std::vector<std::string> words) {
    words.insert(words.begin() + 2, "-http-addr=" + agent_.address());
    return run_as_typed(std::move(words));
  }

  std::string error_of(const std::vector<std::string>& words) {
    const auto seen = run_words(words);
    EXPECT_EQ(seen.exit_code, 1);
    EXPECT_EQ(seen.out, "");
    EXPECT_EQ(agent_.asked(), lines{});
    return seen.err;
  }

  tests::temporary_directory directory_;
};

// -- services ----------------------------------------------------------------------

class services_file : public file_command {
 protected:
  // What the agent is sent for it must be what the same file means in the agent's configuration.
  void expect_registered_as_configured(const std::string& name, const std::string& text) {
    const auto seen = run_words({"services", "register", file(name, text)});
    EXPECT_EQ(seen.exit_code, 0) << seen.err;
    const auto config = messages::hcl::parse_config_text(name, text, name.ends_with(".json"));
    ASSERT_TRUE(config.has_value());
    const auto asked = agent_.asked();
    ASSERT_EQ(asked.size(), static_cast<std::size_t>(config->services_size()));
    for (int i = 0; i < config->services_size(); ++i) {
      const std::string& line = asked[static_cast<std::size_t>(i)];
      const std::string begin = "PUT /v1/agent/service/register ";
      ASSERT_TRUE(line.starts_with(begin)) << line;
      messages::ServiceDefinition sent;
      const auto read = messages::from_json(line.substr(begin.size()), sent);
      ASSERT_TRUE(read.has_value()) << read.error().detail << line;
      EXPECT_EQ(sent.DebugString(), config->services(i).DebugString());
    }
  }
};

TEST_F(services_file, means_what_it_means_in_the_configuration) {
  expect_registered_as_configured("web.hcl", R"(
    service {
      name = "web"
      id = "web1"
      port = 80
      tags = ["a", "b"]
      meta { rack = "" }
      token = "t0ken"
      weights { passing = 5 }
      tagged_addresses { wan { address = "10.0.0.1", port = 81 } }
      checks { http = "http://127.0.0.1/", interval = "10s", timeout = 2000000000, header { a = ["b"] } }
      checks { args = ["/bin/true", "-x"], interval = "1m" }
      connect { sidecar_service { proxy { config { n = 1.5, deep { list = [1, "x"] } } } } }
    })");
}

TEST_F(services_file, may_be_json_whatever_its_name_and_have_one_of_what_may_be_many) {
  expect_registered_as_configured(
      "web",
      R"(/* both */ {"services": {"Name": "a", "Checks": {"TTL": "9s"}, }, "service": {"name": "b"}})");
}

TEST_F(services_file, is_refused_in_one_line_that_names_it) {
  const std::string unknown = "1 error occurred:\n\t* invalid config key ";
  const auto error = [this](const std::string& name) {
    const auto said = error_of({"services", "register", path(name)});
    const auto where = said.find(path(name));
    return where == std::string::npos ? said : said.substr(where + path(name).size());
  };
  file("body.json", R"({"Name": "a"})");
  EXPECT_EQ(error("body.json"), ": " + unknown + "Name\n");
  file("typo.hcl", "service { name = \"a\" prot = 1 }");
  EXPECT_EQ(error("typo.hcl"), ": " + unknown + "service.prot (did you mean port?)\n");
  file("empty.json", "{}");
  EXPECT_EQ(error("empty.json"), " has no service\n");
  file("latin.hcl", "service {\n  name = \"caf\xe9\"\n}");
  EXPECT_EQ(error("latin.hcl"), ": line 2 is not UTF-8 (byte 0xe9): save the file as UTF-8\n");
  EXPECT_EQ(error("none"), ": no such file or directory\n");
  std::filesystem::create_directory(path("d"));
  EXPECT_EQ(error("d"), ": is a directory\n");
}

TEST_F(services_file, names_what_is_deregistered) {
  const auto both = file("a.hcl", "services = [{ name = \"a\", id = \"a1\" }, { name = \"b\" }]");
  EXPECT_EQ(run_words({"services", "deregister", both}).exit_code, 0);
  EXPECT_EQ(agent_.asked(),
            (lines{"PUT /v1/agent/service/deregister/a1", "PUT /v1/agent/service/deregister/b"}));
}

// -- kv ----------------------------------------------------------------------------

class kv_file : public file_command {};

TEST_F(kv_file, is_stored_byte_for_byte) {
  const std::string bytes =
      "\xef\xbb\xbf"
      "caf\xe9\r\n";
  agent_.answers({200, "true"});
  EXPECT_EQ(run_words({"kv", "put", "k", "@" + file("a", bytes)}).exit_code, 0);
  EXPECT_EQ(agent_.asked(), lines{"PUT /v1/kv/k " + bytes});
}

TEST_F(kv_file, must_be_a_file) {
  std::filesystem::create_directory(path("d"));
  const auto why = path("d") + ": is a directory\n";
  EXPECT_EQ(error_of({"kv", "put", "k", "@" + path("d")}),
            "Error! Failed to read file: read " + why);
  EXPECT_EQ(error_of({"kv", "import", "@" + path("d")}), "Error! Failed to read file: read " + why);
  EXPECT_EQ(error_of({"kv", "get", "-token-file=" + path("d"), "k"}),
            "Error querying Consul agent: Error loading token file: read " + why);
}

TEST_F(kv_file, imports_what_people_made_of_an_export) {
  for (int i = 0; i < 3; ++i)
    agent_.answers({200, "true"});
  const auto seen = run_words({"kv", "import", "-prefix=x/",
                               "@" + file("a",
                                          "\xef\xbb\xbf"
                                          R"([
    // by hand
    {"key": "a", "flags": 18446744073709551615, "value": "MQ=="},
    {"LockIndex": 0, "Key": "b/", "Flags": 0, "Value": null, "CreateIndex": 7},
    {"key": "caf\ufffd", "key_bytes": "Y2Fm6Q==", "value": "Mg=="},
  ])")});
  EXPECT_EQ(seen.exit_code, 0) << seen.err;
  EXPECT_EQ(agent_.asked(), (lines{"PUT /v1/kv/x/a?flags=18446744073709551615 1",
                                   "PUT /v1/kv/x/b/?flags=0", "PUT /v1/kv/x/caf%E9?flags=0 2"}));
  EXPECT_EQ(seen.out, "Imported: x/a\nImported: x/b/\nImported: x/caf\xe9\n");
}

TEST_F(kv_file, writes_nothing_of_data_that_is_not_sound) {
  const auto error = [this](std::string_view text) {
    auto said = error_of({"kv", "import", "@" + file("a", text)});
    return said.replace(said.find(path("a")), path("a").size(), "FILE");
  };
  EXPECT_EQ(error("[{\"key\": \"a\", \"value\": \"MQ==\"},\n{\"key\": \"b\" \"value\": \"\"}]"),
            "Error! Cannot unmarshal FILE: syntax error (line 2)\n");
  EXPECT_EQ(error(R"([{"key": "a", "value": "MQ=="}, {"key": "b", "value": "?"}])"),
            "Error! Cannot unmarshal FILE: entry 2: illegal base64 data at input byte 0\n");
  EXPECT_EQ(error("[{\"value\": \"\"}]"), "Error! Cannot unmarshal FILE: entry 1: missing key\n");
  EXPECT_EQ(error("key;value"), "Error! Cannot unmarshal FILE: syntax error (line 1)\n");
  EXPECT_EQ(error("[]\n[]"), "Error! Cannot unmarshal FILE: extra data (line 2)\n");
  EXPECT_EQ(error("["), "Error! Cannot unmarshal FILE: incomplete JSON (line 1)\n");
  EXPECT_EQ(error("1"), "Error! Cannot unmarshal FILE: not an array of entries\n");
}

TEST_F(kv_file, imports_odd_keys_by_transactions_and_names_what_is_refused) {
  agent_.answers({200, R"({"Results":[]})"});
  agent_.answers({400, "no space"});
  agent_.answers({400, "never"});
  agent_.answers({200, "true"});
  const auto seen = run_words({"kv", "import", R"([{"key": "a//b", "value": "MQ=="},
                                                   {"key": " c", "value": "MQ=="},
                                                   {"key": "d", "value": "MQ=="}])"});
  EXPECT_EQ(seen.exit_code, 1);
  EXPECT_EQ(seen.out, "Imported: a//b\nImported: d\n");
  EXPECT_EQ(seen.err,
            "Error! Failed writing data for key  c: Unexpected response code: 400 (never)\n"
            "Error! 1 of 3 keys were not imported\n");
  const auto asked = agent_.asked();
  ASSERT_EQ(asked.size(), 4U);
  EXPECT_TRUE(
      asked[0].starts_with(R"(PUT /v1/txn [{"KV":{"Verb":"set","Key":"a//b","Value":"MQ==")"))
      << asked[0];
  EXPECT_EQ(asked[1], "PUT /v1/kv/%20c?flags=0 1");
  EXPECT_TRUE(asked[2].starts_with("PUT /v1/txn ")) << asked[2];
  EXPECT_EQ(asked[3], "PUT /v1/kv/d?flags=0 1");
}

}  // namespace
}  // namespace troupe::gateway::cli
