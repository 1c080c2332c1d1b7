#include "messages/config_entry/entry_rules.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds.hpp"

namespace troupe::messages::config_entries::rules_cases {
namespace {

ConfigEntry entry_of(const std::string& text) {
  auto read = read_hcl(text);
  EXPECT_TRUE(read) << text << ": " << (read ? "" : read.error().detail);
  return read ? *std::move(read) : ConfigEntry();
}
std::string refusal(const std::string& text) {
  const auto done = check(entry_of(text));
  return done ? "" : done.error().detail;
}
std::string resolver(const std::string& rest) {
  return refusal("kind = \"service-resolver\"\nname = \"web\"\n" + rest);
}
std::string exports(const std::string& rest) {
  return refusal("kind = \"exported-services\"\nname = \"default\"\n" + rest);
}

constexpr const char* two_subsets =
    "subsets = { \"v1\" = { filter = \"Service.Meta.version == 1\" }, \"v2\" = { } }\n";

TEST(service_resolver, may_say_all_that_consul_takes) {
  EXPECT_EQ(resolver(""), "");
  EXPECT_EQ(resolver(std::string(two_subsets) + R"(
    default_subset = "v1"
    failover = {
      "*" = { datacenters = ["dc2", "dc3"] }
      "v2" = { targets = [{ peer = "east" }, { service = "other", datacenter = "dc2" }] }
    }
    load_balancer { policy = "ring_hash", hash_policies = [{ source_ip = true }] })"),
            "");
  EXPECT_EQ(resolver(R"(redirect { service = "other", datacenter = "dc2" })"), "");
}

TEST(service_resolver, names_what_does_not_fit) {
  EXPECT_EQ(refusal(R"(kind = "service-resolver")"), "Name is required");
  const std::pair<const char*, const char*> wrong[] = {
      {R"(default_subset = "v9")", R"(DefaultSubset "v9" is not a valid subset)"},
      {R"(subsets = { "v1" = { filter = "(" } })",
       R"(Filter for subset "v1" is not a valid expression: )"},
      {R"(subsets = { "V1" = { } })", R"(Subset "V1" is invalid: must be 63 characters or fewer)"},
      {"redirect { }", "Redirect is empty"},
      {R"(redirect { service_subset = "v1" })",
       "Redirect.ServiceSubset defined without Redirect.Service"},
      {R"(redirect { service = "a", namespace = "b" })",
       "Redirect: Setting Namespace requires Consul Enterprise"},
      {R"(redirect { service = "a" } failover = { "*" = { datacenters = ["b"] } })",
       "Redirect and Failover cannot both be set"},
      {R"(failover = { "v9" = { datacenters = ["b"] } })",
       R"(Bad Failover["v9"]: not a valid subset)"},
      {R"(failover = { "*" = { } })", R"(Bad Failover["*"]: one of Service, )"},
      {R"(failover = { "*" = { datacenters = [""] } })",
       R"(Bad Failover["*"].Datacenters: found empty datacenter)"},
      {R"(failover = { "*" = { service = "a", targets = [{ peer = "b" }] } })",
       R"(Bad Failover["*"]: Targets cannot be set with Service)"},
      {R"(failover = { "*" = { targets = [{ peer = "b", datacenter = "c" }] } })",
       R"(Bad Failover["*"].Targets[0]: Peer cannot be set with Datacenter)"},
      {R"(connect_timeout = "-1s")", "Bad ConnectTimeout '-1s', must be >= 0"},
      {R"(load_balancer { policy = "a" })", R"(Bad LoadBalancer policy: "a" is not supported)"},
      {R"(load_balancer { policy = "random", ring_hash_config { } })",
       "Bad LoadBalancer configuration. RingHashConfig specified for incompatible"},
      {R"(load_balancer { policy = "maglev", hash_policies = [{ field = "header" }] })",
       R"(Bad LoadBalancer HashPolicy[0]: Field "header" was specified without a FieldValue)"},
  };
  for (const auto& [said, why] : wrong)
    EXPECT_THAT(resolver(said), ::testing::StartsWith(why)) << said;
}

TEST(service_resolver, tells_which_services_it_leads_to) {
  const auto entry = entry_of(R"(
    kind = "service-resolver"
    name = "web"
    failover = {
      "*" = { targets = [{ service = "b" }, { service = "c", peer = "east" }, { datacenter = "dc2" }] }
      "x" = { service = "a" }
    })");
  EXPECT_EQ(find_kind(entry)->referenced_services(entry), (std::vector<std::string>{"a", "b"}));
}

TEST(exported_services, name_peers_that_may_use_them) {
  EXPECT_EQ(exports(""), "");
  EXPECT_EQ(exports(R"(services = [{ name = "*", consumers = [{ peer = "east" }] }])"), "");
  const std::pair<const char*, const char*> wrong[] = {
      {R"(services = [{ consumers = [{ peer = "a" }] }])",
       "Services[0]: service name cannot be empty"},
      {R"(services = [{ name = "a" }])", "Services[0]: must have at least one consumer"},
      {R"(services = [{ name = "a", consumers = [{ peer = "*" }] }])",
       "Services[0].Consumers[0]: exporting to all peers (wildcard) is not supported"},
      {R"(services = [{ name = "a", consumers = [{ partition = "b" }] }])",
       "Services[0].Consumers[0]: partitions and sameness groups are a Consul Enterprise feature"},
  };
  for (const auto& [said, why] : wrong)
    EXPECT_THAT(exports(said), ::testing::StartsWith(why)) << said;
  EXPECT_EQ(refusal("kind = \"exported-services\"\nname = \"other\""),
            "exported-services Name must be \"default\"");
}

TEST(config_entry, has_as_much_meta_as_a_service) {
  EXPECT_EQ(resolver("meta { \"" + std::string(129, 'k') + "\" = \"v\" }").substr(0, 9),
            "Meta key ");
  EXPECT_EQ(resolver("meta { a = \"" + std::string(513, 'v') + "\" }"),
            "Meta value for key \"a\" exceeds maximum length 512");
}

}  // namespace
}  // namespace troupe::messages::config_entries::rules_cases
