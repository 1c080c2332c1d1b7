#include "messages/config_entry/entry_conflicts.hpp"

#include <algorithm>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_text.hpp"

namespace troupe::messages::config_entries::conflict_cases {
namespace {

using ::testing::HasSubstr;

class entry_conflicts_test : public ::testing::Test {
 protected:
  // Without checks, as 0.10.0 and replication store it.
  void store(const std::string& kind, const std::string& name, const std::string& rest) {
    entries_[{kind, name}] = parse(kind, name, rest);
  }
  std::string write(const std::string& kind, const std::string& name, const std::string& rest) {
    return apply({kind, name, parse(kind, name, rest)});
  }
  std::string erase(const std::string& kind, const std::string& name) {
    return apply({kind, name, {}});
  }
  std::string protocol(const std::string& service, const std::string& value) {
    return write("service-defaults", service, "protocol = \"" + value + "\"");
  }

  int lookups_ = 0;

 private:
  static ConfigEntry parse(const std::string& kind, const std::string& name,
                           const std::string& rest) {
    const auto named = kind == "mesh" ? std::string() : "name = \"" + name + "\"\n";
    auto entry = read_hcl("kind = \"" + kind + "\"\n" + named + rest);
    EXPECT_TRUE(entry) << rest << ": " << (entry ? "" : entry.error().detail);
    return entry ? *std::move(entry) : ConfigEntry();
  }
  // With an empty `service`, all of that kind.
  std::vector<std::string> names(std::string_view kind, const std::string& service) const {
    std::vector<std::string> found;
    for (const auto& [key, entry] : entries_) {
      if (key.first == kind &&
          (service.empty() || std::ranges::count(linked_services(entry), service) > 0))
        found.push_back(key.second);
    }
    return found;
  }
  std::string apply(const entry_change& change) {
    lookups_ = 0;
    const stored_entries stored{
        [this](std::string_view kind, const std::string& name) {
          ++lookups_;
          const auto found = entries_.find({std::string(kind), name});
          return found == entries_.end() ? std::nullopt : std::optional(found->second);
        },
        [this](std::string_view kind) { return names(kind, {}); },
        [this](std::string_view kind, const std::string& service) { return names(kind, service); }};
    if (const auto valid = check_conflicts(stored, change); !valid)
      return valid.error().detail;
    if (change.entry)
      entries_[{change.kind, change.name}] = *change.entry;
    else
      entries_.erase({change.kind, change.name});
    return "";
  }

  std::map<std::pair<std::string, std::string>, ConfigEntry> entries_;
};

constexpr const char* l7_sources =
    R"(sources = [{ name = "a", permissions = [{ action = "allow", http { path_exact = "/" } }] }])";

std::string listener(const std::string& protocol) {
  return R"(listeners = [{ port = 80, protocol = ")" + protocol +
         R"(", services = [{ name = "web" }] }])";
}

TEST_F(entry_conflicts_test, finds_a_chain_that_depends_on_the_entry_through_others) {
  EXPECT_EQ(write("proxy-defaults", "global", R"(config { protocol = "http" })"), "");
  EXPECT_EQ(write("service-splitter", "a", R"(splits = [{ weight = 100, service = "b" }])"), "");
  EXPECT_EQ(write("service-splitter", "b", R"(splits = [{ weight = 100, service = "c" }])"), "");
  EXPECT_EQ(write("service-router", "a", ""), "");
  EXPECT_EQ(protocol("c", "grpc"), R"(discovery chain "a" uses inconsistent protocols; )"
                                   R"(service "c" has "grpc" which is not "http")");
  EXPECT_THAT(erase("proxy-defaults", "global"), HasSubstr("does not permit advanced routing"));
}

TEST_F(entry_conflicts_test, keeps_l7_intentions_on_an_http_protocol) {
  const auto why = R"(service "web" has protocol "tcp", )"
                   R"(which is incompatible with L7 intentions permissions)";
  EXPECT_EQ(write("service-intentions", "web", l7_sources), why);
  EXPECT_EQ(write("proxy-defaults", "global", R"(config { protocol = "http" })"), "");
  EXPECT_EQ(write("service-intentions", "web", l7_sources), "");
  EXPECT_EQ(protocol("web", "tcp"), why);
  EXPECT_EQ(erase("proxy-defaults", "global"), why);
  EXPECT_EQ(protocol("web", "grpc"), "");
  EXPECT_EQ(erase("proxy-defaults", "global"), "");
  EXPECT_EQ(erase("service-defaults", "web"), why);
}

TEST_F(entry_conflicts_test, keeps_an_ingress_listener_on_the_protocol_of_its_services) {
  const auto why = R"(service "web" has protocol "tcp", )"
                   R"(which does not match defined listener protocol "http")";
  EXPECT_EQ(write("ingress-gateway", "edge", listener("http")), why);
  EXPECT_EQ(write("ingress-gateway", "edge", listener("tcp")), "");
  EXPECT_EQ(protocol("web", "http"), "") << "the first step from tcp to http";
  EXPECT_THAT(write("service-router", "web", ""), HasSubstr(R"(listener protocol "tcp")"));
  EXPECT_EQ(write("ingress-gateway", "edge", listener("http")), "");
  EXPECT_EQ(erase("service-defaults", "web"), why);
  EXPECT_THAT(write("terminating-gateway", "edge", ""), HasSubstr("that name already exists"));
}

TEST_F(entry_conflicts_test, needs_the_mesh_entry_to_allow_permissive_mutual_tls) {
  const auto permissive = R"(mutual_tls_mode = "permissive")";
  EXPECT_THAT(write("service-defaults", "web", permissive), HasSubstr("cannot set MutualTLSMode"));
  EXPECT_THAT(write("proxy-defaults", "global", permissive), HasSubstr("cannot set MutualTLSMode"));
  store("mesh", "mesh", "allow_enabling_permissive_mutual_tls = true");
  EXPECT_EQ(write("service-defaults", "web", permissive), "");
}

TEST_F(entry_conflicts_test, lets_a_broken_chain_block_nothing_but_new_uses_of_it) {
  store("service-resolver", "a", R"(redirect { service = "b" })");
  store("service-resolver", "b", R"(redirect { service = "a" })");
  EXPECT_EQ(write("proxy-defaults", "global", R"(config { protocol = "http" })"), "");
  EXPECT_EQ(protocol("a", "http"), "");
  EXPECT_EQ(write("service-intentions", "a", R"(sources = [{ name = "x", action = "deny" }])"), "");
  EXPECT_THAT(write("service-resolver", "c", R"(redirect { service = "a" })"),
              HasSubstr("circular"));
  EXPECT_THAT(write("service-router", "a", ""), HasSubstr("circular"));
  EXPECT_EQ(erase("service-resolver", "b"), "");
}

TEST_F(entry_conflicts_test, lets_two_resolvers_that_break_each_other_be_repaired_in_turn) {
  const auto to_a = R"(failover = { "*" = { service = "a", service_subset = "v1" } })";
  const auto to_b = R"(failover = { "*" = { service = "b", service_subset = "v1" } })";
  const std::string subset = "subsets = { v1 = { } }\n";
  store("service-resolver", "a", to_b);
  store("service-resolver", "b", to_a);
  EXPECT_EQ(write("service-resolver", "a", subset + to_b), "");
  EXPECT_EQ(write("service-resolver", "b", subset + to_a), "");
  EXPECT_THAT(write("service-resolver", "a", to_b), HasSubstr("does not have a subset"));
}

TEST_F(entry_conflicts_test, reads_only_the_entries_of_affected_chains) {
  for (int i = 0; i < 100; ++i)
    store("service-resolver", "other" + std::to_string(i), R"(redirect { service = "db" })");
  EXPECT_EQ(write("service-resolver", "web", ""), "");
  EXPECT_LT(lookups_, 10);
}

}  // namespace
}  // namespace troupe::messages::config_entries::conflict_cases
