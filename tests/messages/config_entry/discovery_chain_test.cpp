#include "messages/config_entry/discovery_chain.hpp"

#include <ctime>

#include <gtest/gtest.h>

#include "messages/config_entry/entry_text.hpp"
#include "messages/json/json_codec.hpp"
#include "tests/support/counted_limits.hpp"

namespace troupe::messages::config_entries::chain_cases {
namespace {

class discovery_chain_test : public ::testing::Test {
 protected:
  void store(const std::string& kind, const std::string& name, const std::string& rest) {
    const auto entry = read_hcl("kind = \"" + kind + "\"\nname = \"" + name + "\"\n" + rest);
    ASSERT_TRUE(entry) << entry.error().detail;
    entries_[kind + "/" + name] = *entry;
  }
  void resolver(const std::string& service, const std::string& rest) {
    store("service-resolver", service, rest);
  }
  void splitter(const std::string& service, const std::string& splits) {
    store("proxy-defaults", "global", R"(config { protocol = "http" })");
    store("service-splitter", service, "splits = [" + splits + "]");
  }
  result<DiscoveryChain> compile(const std::string& service) {
    query_.set_service(service);
    query_.set_datacenter("dc1");
    return compile_chain(
        query_, "id.consul", [this](std::string_view kind, const std::string& name) {
          const auto found = entries_.find(std::string(kind) + "/" + name);
          return found == entries_.end() ? std::nullopt : std::optional(found->second);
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
  std::map<std::string, ConfigEntry> entries_;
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

TEST_F(discovery_chain_test, flattens_nested_splitters) {
  splitter("web", R"({ weight = 50 },
                     { weight = 50, service = "api", request_headers { set { a = "outer", b = "outer" } }
                       response_headers { set { a = "outer" } } })");
  splitter("api", R"({ weight = 33.33, service = "v1", request_headers { set { a = "inner" } }
                       response_headers { set { a = "inner" } } },
                     { weight = 66.67, service = "v2" })");
  const auto chain = compile("web");
  ASSERT_TRUE(chain) << chain.error().detail;
  EXPECT_EQ(chain->nodes().size(), 4U) << "the nested splitter is no node";
  const auto& splits = chain->nodes().at("splitter:web.default.default").splits();
  ASSERT_EQ(splits.size(), 3);
  EXPECT_EQ(splits[1].next_node(), "resolver:v1.default.default.dc1");
  EXPECT_FLOAT_EQ(splits[1].weight(), 16.67F);
  EXPECT_EQ(to_json(splits[1].definition()),
            R"({"Weight":33.33,"Service":"v1","RequestHeaders":{"Set":{"a":"inner","b":"outer"}},)"
            R"("ResponseHeaders":{"Set":{"a":"outer"}}})");
}

TEST_F(discovery_chain_test, refuses_splitters_that_form_a_loop) {
  splitter("a", R"({ weight = 100, service = "b" })");
  splitter("b", R"({ weight = 100, service = "a" })");
  EXPECT_EQ(ways("a"),
            "detected circular reference: [splitter:a.default.default -> "
            "splitter:b.default.default -> splitter:a.default.default]");
}

TEST_F(discovery_chain_test, bounds_what_nested_splitters_expand_to) {
  for (int i = 0; i < 40; ++i) {
    const auto to = [i](const std::string& prefix, const std::string& weight) {
      return "{ weight = " + weight + ", service = \"" + prefix + std::to_string(i + 1) + "\" }";
    };
    splitter("deep" + std::to_string(i), to("deep", "100"));
    for (const std::string prefix : {"a", "b"})
      splitter(prefix + std::to_string(i), to("a", "50") + ", " + to("b", "50"));
  }
  tests::counted_limits reached;
  EXPECT_TRUE(compile("deep8"));
  EXPECT_EQ(ways("deep7"), R"(discovery chain "deep7" nests more than 32 splitters)");
  EXPECT_TRUE(reached.has_only("splitter_depth_max"));
  EXPECT_TRUE(compile("a32"));
  EXPECT_TRUE(ways("a10").starts_with(R"(discovery chain "a10" is too large)"));
  EXPECT_TRUE(reached.has_only("flattened_splits_max"));
}

// Ten million steps if each datacenter took the path on its own.
TEST_F(discovery_chain_test, follows_a_long_path_once_for_all_failover_targets) {
  std::string datacenters;
  for (int i = 0; i < 5000; ++i)
    datacenters += "\"d" + std::to_string(i) + "\",";
  for (int i = 0; i < 2000; ++i)
    resolver("r" + std::to_string(i), "redirect { service = \"r" + std::to_string(i + 1) + "\" }");
  resolver("web",
           R"(failover = { "*" = { service = "r0", datacenters = [)" + datacenters + "] } }");
  const auto started = std::clock();
  const auto chain = compile("web");
  EXPECT_LT(std::clock() - started, 10 * CLOCKS_PER_SEC);
  ASSERT_TRUE(chain) << chain.error().detail;
  EXPECT_EQ(chain->targets().size(), 5001U);
  EXPECT_TRUE(chain->targets().contains("r2000.default.default.d4999"));
}

TEST_F(discovery_chain_test, needs_one_protocol_on_every_step_of_a_redirect) {
  resolver("a", R"(redirect { service = "b" })");
  resolver("b", R"(redirect { service = "c" })");
  store("service-defaults", "b", R"(protocol = "http")");
  EXPECT_EQ(ways("a"), R"(discovery chain "a" uses inconsistent protocols; )"
                       R"(service "b" has "http" which is not "tcp")");
  resolver("b", R"(redirect { service = "c", peer = "east" })");
  EXPECT_EQ(ways("b"), "c.default.default.external.east") << "a peer's protocol is not known";
}

TEST_F(discovery_chain_test, takes_what_service_defaults_leave_open_from_proxy_defaults) {
  store("proxy-defaults", "global",
        R"(config { protocol = "HTTP" } mesh_gateway { mode = "remote" })");
  store("service-defaults", "web", R"(transparent_proxy { dialed_directly = true })");
  store("service-defaults", "out", R"(external_sni = "out.example")");
  resolver("web", R"(failover = { "*" = { service = "out" } })");
  query_.mutable_overrides()->mutable_override_mesh_gateway()->set_mode("remote");
  const auto chain = compile("web");
  ASSERT_TRUE(chain) << chain.error().detail;
  EXPECT_EQ(chain->protocol(), "http");
  EXPECT_EQ(chain->customization_hash(), "") << "the override changes nothing";
  const auto& web = chain->targets().at("web.default.default.dc1");
  EXPECT_EQ(web.mesh_gateway().mode(), "remote");
  EXPECT_TRUE(web.transparent_proxy().dialed_directly());
  const auto& out = chain->targets().at("out.default.default.dc1");
  EXPECT_TRUE(out.external());
  EXPECT_EQ(out.sni(), "out.example");
  EXPECT_EQ(out.mesh_gateway().mode(), "");
}

}  // namespace
}  // namespace troupe::messages::config_entries::chain_cases
