#include "actors/agent/registry/registry_store.hpp"

#include <csignal>
#include <fstream>
#include <random>

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/temporary_directory.hpp"

namespace troupe::actors {
namespace {

namespace fs = std::filesystem;

class registry_store_test : public testing::Test {
 protected:
  registry_store_test() {
    auto opened = registry_store::open(folder);
    EXPECT_TRUE(opened);
    store.emplace(*std::move(opened));
  }

  static messages::KeptService service(const std::string& id, const std::string& token = "t") {
    messages::KeptService request;
    request.set_token(token);
    request.mutable_service()->set_id(id);
    request.mutable_service()->set_name("web");
    (*request.mutable_service()->mutable_proxy()->mutable_config()->mutable_fields())["a"]
        .set_number_value(1);
    return request;
  }
  std::vector<fs::path> files(const char* below) const {
    std::vector<fs::path> found;
    for (const auto& entry : fs::directory_iterator(folder / below)) {
      if (entry.is_regular_file())
        found.push_back(entry.path());
    }
    return found;
  }

  const tests::temporary_directory directory;
  const fs::path folder = directory.path();
  std::optional<registry_store> store;
};

// As Consul 1.14 writes them, under the same names.
TEST_F(registry_store_test, reads_what_consul_kept) {
  std::ofstream(folder / "services" / "1")
      << R"({"Token": "t", "Service": {"ID": "web-1", "Service": "web",
      "Tags": ["x"], "Address": "", "Meta": null, "Port": 80, "Weights": {"Passing": 10, "Warning": 1},
      "EnableTagOverride": true, "Proxy": {"Mode": "", "MeshGateway": {}, "Expose": {}}, "Connect": {},
      "PeerName": "", "CreateIndex": 0, "ModifyIndex": 0}, "Source": "remote"})";
  std::ofstream(folder / "checks" / "2")
      << R"({"Check": {"Node": "a", "CheckID": "c", "Name": "alive",
      "Status": "critical", "Notes": "n", "Output": "", "ServiceID": "web-1", "ServiceName": "web",
      "ServiceTags": null, "Type": "http", "Definition": {}}, "ChkType": {"CheckID": "", "Name": "",
      "HTTP": "http://127.0.0.1/", "Header": null, "Interval": 10000000000, "Timeout": 0, "TTL": 0,
      "ProxyHTTP": "", "DeregisterCriticalServiceAfter": 0}, "Token": "", "Source": "remote"})";
  const auto loaded = store->load();
  EXPECT_TRUE(loaded.warnings.empty());
  ASSERT_EQ(loaded.services.size(), 1U);
  const auto& service = loaded.services[0].service();
  EXPECT_EQ(loaded.services[0].token(), "t");
  EXPECT_EQ(service.id() + " " + service.name() + " " + service.tags(0), "web-1 web x");
  EXPECT_EQ(service.port(), 80);
  EXPECT_EQ(service.weights().passing(), 10);
  EXPECT_TRUE(service.enable_tag_override());
  EXPECT_FALSE(service.has_proxy() || service.has_connect());
  ASSERT_EQ(loaded.checks.size(), 1U);
  const auto& check = loaded.checks[0].check();
  EXPECT_EQ(check.id() + " " + check.name() + " " + check.service_id(), "c alive web-1");
  EXPECT_EQ(check.http(), "http://127.0.0.1/");
  EXPECT_EQ(check.interval(), 10'000'000'000);
}

TEST_F(registry_store_test, gives_back_what_was_saved_whatever_the_id) {
  for (const auto* id : {"web", "../../etc/passwd", "a/b", "ü", " "})
    ASSERT_TRUE(store->save(service(id)));
  messages::KeptCheck check;
  check.mutable_check()->set_id("c");
  check.mutable_check()->set_ttl(15'000'000'000);
  ASSERT_TRUE(store->save(check));
  const auto loaded = store->load();
  EXPECT_TRUE(loaded.warnings.empty());
  ASSERT_EQ(loaded.services.size(), 5U);
  ASSERT_EQ(loaded.checks.size(), 1U);
  EXPECT_EQ(loaded.checks[0].SerializeAsString(), check.SerializeAsString());
  for (const auto& kept : loaded.services) {
    EXPECT_EQ(kept.token(), "t") << "tokens are kept, not hidden";
    EXPECT_EQ(kept.service().proxy().config().fields().at("a").number_value(), 1);
  }
}

TEST_F(registry_store_test, forgets_what_was_removed) {
  ASSERT_TRUE(store->save(service("web")));
  ASSERT_TRUE(store->remove_service("web"));
  ASSERT_TRUE(store->remove_service("web")) << "twice is no failure";
  EXPECT_TRUE(store->load().services.empty());
  ASSERT_TRUE(store->save(stored_check_state{"c", "passing", "fine", 5}));
  ASSERT_TRUE(store->load_state("c"));
  EXPECT_EQ(store->load_state("c")->expires_unix_ns, 5);
  ASSERT_TRUE(store->remove_check("c"));
  EXPECT_FALSE(store->load_state("c"));
}

TEST_F(registry_store_test, a_broken_file_is_named_and_costs_nothing_else) {
  std::mt19937_64 dice(11);
  ASSERT_TRUE(store->save(service("broken")));
  const auto path = files("services").at(0);
  std::string whole;
  std::getline(std::ifstream(path), whole, '\0');
  ASSERT_TRUE(store->save(service("well")));
  for (std::size_t i = 0; i < whole.size(); i += 1 + dice() % 7) {
    std::string damaged = whole.substr(0, i);
    if (dice() % 2 == 0)
      damaged += static_cast<char>(dice());
    std::ofstream(path, std::ios::trunc) << damaged;
    const auto loaded = store->load();
    ASSERT_EQ(loaded.services.size(), 1U) << damaged;
    EXPECT_EQ(loaded.services[0].service().id(), "well");
    ASSERT_EQ(loaded.warnings.size(), 1U);
    EXPECT_NE(loaded.warnings[0].find(path.string()), std::string::npos);
    EXPECT_TRUE(fs::exists(path)) << "somebody may want to repair it";
  }
}

TEST_F(registry_store_test, a_broken_state_is_none) {
  ASSERT_TRUE(store->save(stored_check_state{"c", "passing", "fine", 5}));
  for (const auto* text : {"", "{", "[]", "\xff\xfe", R"({"CheckID": "c", "Expires": "x"})",
                           R"({"CheckID": "d", "Expires": "5"})"}) {
    std::ofstream(files("checks/state").at(0), std::ios::trunc) << text;
    EXPECT_FALSE(store->load_state("c")) << text;
  }
}

TEST_F(registry_store_test, a_service_whose_check_cannot_be_kept_is_as_it_was) {
  std::vector<messages::KeptCheck> checks(2);
  checks[0].mutable_check()->set_id("a");
  checks[1].mutable_check()->set_id("b");
  ASSERT_TRUE(store->save(checks[1]));
  const auto blocked = files("checks").at(0).string() + ".tmp";
  ASSERT_TRUE(fs::create_directory(blocked));
  EXPECT_FALSE(store->save(service("web"), checks));
  EXPECT_TRUE(files("services").empty());
  EXPECT_EQ(files("checks").size(), 1U);
  fs::remove(blocked);
  checks.push_back(checks[0]);
  ASSERT_TRUE(store->save(service("web"), checks));
  EXPECT_EQ(store->load().services.size(), 1U);
  EXPECT_EQ(store->load().checks.size(), 2U);
}

// A child saves versions of one service until it is killed: whatever is found afterwards is whole,
// and nothing that was acknowledged is lost.
TEST_F(registry_store_test, a_killed_process_leaves_a_whole_file) {
  for (int round = 0; round < 20; ++round) {
    int acknowledged[2];
    ASSERT_EQ(pipe(acknowledged), 0);
    const pid_t child = fork();
    if (child == 0) {
      for (int version = 1;; ++version) {
        const bool saved = store->save(service("web", std::to_string(version))).has_value();
        if (!saved || write(acknowledged[1], &version, sizeof(version)) < 0)
          _exit(1);
      }
    }
    close(acknowledged[1]);
    int last = 0;
    int version = 0;
    for (int i = 0; i <= round; ++i)
      ASSERT_EQ(read(acknowledged[0], &version, sizeof(version)), ssize_t{sizeof(version)});
    kill(child, SIGKILL);
    ASSERT_EQ(waitpid(child, nullptr, 0), child);
    last = version;
    while (read(acknowledged[0], &version, sizeof(version)) == ssize_t{sizeof(version)})
      last = version;
    close(acknowledged[0]);
    const auto loaded = store->load();
    EXPECT_TRUE(loaded.warnings.empty());
    ASSERT_EQ(loaded.services.size(), 1U);
    EXPECT_GE(std::stoi(loaded.services[0].token()), last);
    EXPECT_EQ(files("services").size(), 1U) << "half a file was left";
  }
}

}  // namespace
}  // namespace troupe::actors
