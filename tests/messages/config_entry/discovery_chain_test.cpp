#include "messages/config_entry/discovery_chain.hpp"

#include <gtest/gtest.h>

#include "messages/config_entry/entry_text.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::messages::config_entries::chain_cases {
namespace {

class discovery_chain_test : public ::testing::Test {
 protected:
  void resolver(const std::string& service, const std::string& rest) {
    const auto entry = read_hcl("kind = \"service-resolver\"\nname = \"" + service + "\"\n" + rest);
    ASSERT_TRUE(entry) << entry.error().detail;
    resolvers_[service] = entry->service_resolver();
  }
  result<DiscoveryChain> compile(const std::string& service) {
    query_.set_service(service);
    query_.set_datacenter("dc1");
    return compile_chain(query_, "id.consul", [this](const std::string& name) {
      const auto found = resolvers_.find(name);
      return found == resolvers_.end() ? std::nullopt : std::optional(found->second);
    });
  }
  // "node: target -> failover, failover".
  std::string ways(const std::string& service) {
    const auto chain = compile(service);
    if (!chain)
      return chain.error().detail;
    const auto& node = chain->nodes().at(chain->start_node()).resolver();
    std::string text = node.target();
    for (const auto& each : node.failover().targets())
      text += " | " + each;
    return text;
  }

  DiscoveryChainQuery query_;
  std::map<std::string, ServiceResolver> resolvers_;
};

TEST_F(discovery_chain_test, of_a_service_without_a_resolver_is_consuls_default) {
  const auto chain = compile("web");
  ASSERT_TRUE(chain) << chain.error().detail;
  EXPECT_EQ(
      to_json(*chain),
      R"({"ServiceName":"web","Namespace":"default","Partition":"default","Datacenter":"dc1",)"
      R"("Default":true,"Protocol":"tcp","StartNode":"resolver:web.default.default.dc1",)"
      R"("Nodes":{"resolver:web.default.default.dc1":{"Type":"resolver",)"
      R"("Name":"web.default.default.dc1","Resolver":{"ConnectTimeout":"5s","Default":true,)"
      R"("Target":"web.default.default.dc1"}}},"Targets":{"web.default.default.dc1":{)"
      R"("ConnectTimeout":"5s","ID":"web.default.default.dc1","Service":"web",)"
      R"("Namespace":"default","Partition":"default","Datacenter":"dc1","MeshGateway":{},)"
      R"("Subset":{},"TransparentProxy":{},"SNI":"web.default.dc1.internal.id.consul",)"
      R"("Name":"web.default.dc1.internal.id.consul"}}})");
}

TEST_F(discovery_chain_test, follows_redirects_and_default_subsets) {
  resolver("web", R"(redirect { service = "api" })");
  resolver("api", R"(redirect { service = "app", datacenter = "dc2" })");
  resolver("app", R"(default_subset = "v2" subsets = { "v2" = { only_passing = true } })");
  EXPECT_EQ(ways("web"), "v2.app.default.default.dc2");
  const auto chain = compile("web");
  EXPECT_FALSE(chain->default_());
  EXPECT_TRUE(chain->targets().at("v2.app.default.default.dc2").subset().only_passing());
}

TEST_F(discovery_chain_test, names_where_else_to_look) {
  resolver("web", R"(
    subsets = { "v1" = { } }
    failover = {
      "v1" = { service = "other" }
      "*" = { targets = [{ datacenter = "dc2" }, { peer = "east" }, { service = "web" }, { service_subset = "v1" }] }
    })");
  EXPECT_EQ(ways("web"),
            "web.default.default.dc1 | web.default.default.dc2 | "
            "web.default.default.external.east | v1.web.default.default.dc1");
  resolver("db", R"(failover = { "*" = { datacenters = ["dc1", "dc2", "dc3"] } })");
  EXPECT_EQ(ways("db"), "db.default.default.dc1 | db.default.default.dc2 | db.default.default.dc3");
}

TEST_F(discovery_chain_test, says_what_leads_nowhere) {
  resolver("a", R"(redirect { service = "b" })");
  resolver("b", R"(redirect { service = "a" })");
  EXPECT_EQ(ways("a"),
            "detected circular resolver redirect: [a.default.default.dc1 -> b.default.default.dc1 "
            "-> a.default.default.dc1]");
  resolver("c", R"(redirect { service = "d", service_subset = "v9" })");
  EXPECT_EQ(ways("c"), R"(service "d" does not have a subset named "v9")");
}

// The hash is what Consul 1.22.7 says of the same wishes.
TEST_F(discovery_chain_test, takes_what_whoever_asks_wants_instead) {
  query_.mutable_overrides()->mutable_override_mesh_gateway()->set_mode("local");
  query_.mutable_overrides()->set_override_protocol("grpc");
  query_.mutable_overrides()->set_override_connect_timeout(22'000'000'000);
  resolver("web", R"(connect_timeout = "33s")");
  const auto chain = compile("web");
  ASSERT_TRUE(chain) << chain.error().detail;
  EXPECT_EQ(chain->customization_hash(), "98809527");
  EXPECT_EQ(chain->protocol(), "grpc");
  const auto& target = chain->targets().at("web.default.default.dc1");
  EXPECT_EQ(target.connect_timeout(), 22'000'000'000);
  EXPECT_EQ(target.mesh_gateway().mode(), "local");
}

}  // namespace
}  // namespace troupe::messages::config_entries::chain_cases
