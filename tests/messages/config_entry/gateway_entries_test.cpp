#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/config_entry/entry_rules.hpp"
#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds.hpp"

namespace troupe::messages::config_entries::gateway_entry_cases {
namespace {

using testing::HasSubstr;

std::string verdict(const std::string& kind, const std::string& fields) {
  auto entry = read_hcl("kind = \"" + kind + "\" name = \"gateway\" " + fields);
  if (!entry)
    return "unreadable: " + entry.error().detail;
  find_kind(*entry)->normalize(*entry);
  const auto valid = check(*entry);
  return valid ? "valid" : valid.error().detail;
}

TEST(ingress_gateway, validates_each_listener) {
  const std::pair<std::string, std::string> cases[] = {
      {R"(services { name = "a" })", "valid"},
      {R"(protocol = "HTTP" services { name = "*" } services { name = "a" hosts = ["*.a:1", "*"] })",
       "valid"},
      {"", "No service declared for listener with port 1"},
      {R"(protocol = "udp")", "'udp' is an unsupported protocol"},
      {R"(services { name = "a" } services { name = "b" })", "only supported for L7 protocols"},
      {R"(services { name = "*" })", "Wildcard service name is only valid"},
      {R"(services { name = "" })", "Service name cannot be blank (listener on port 1)"},
      {R"(services { name = "a" hosts = ["a"] })", "not supported for the tcp protocol"},
      {R"(services { name = "a" request_headers { remove = ["a"] } })", "request headers only"},
      {R"(services { name = "a" response_headers { remove = ["a"] } })", "response headers only"},
      {R"(protocol = "grpc" services { name = "*" hosts = ["a"] })", "to a wildcard service"},
      {R"(protocol = "http" services { name = "a" } services { name = "A" })", "multiple times"},
      {R"(protocol = "http" services { name = "a" hosts = ["a", "a"] })", "Hosts must be unique"},
      {R"(protocol = "http" services { name = "a" hosts = ["a..b"] })", "valid DNS hostname"},
      {R"(protocol = "http" services { name = "a" hosts = [""] })", "valid DNS hostname"},
      {R"(protocol = "http" services { name = "a" hosts = ["*.*.b"] })", "leftmost label"},
      {R"(tls { tls_min_version = "1" } services { name = "a" })", "no matching TLS version"},
      {R"(tls { sds { cluster_name = "c" } } services { name = "a" })", "set for listener"},
      {R"(tls { sds { cert_resource = "c" } } services { name = "a" })", "ClusterName is required"},
      {R"(services { name = "a" tls { sds { cert_resource = "c" } } })", "one item in Hosts"},
      {R"(protocol = "http" services { name = "a" hosts = ["a"] tls { sds { cert_resource = "c" } } })",
       R"(is set (service "a" on listener on port 1))"},
  };
  for (const auto& [listener, why] : cases) {
    const auto found = verdict("ingress-gateway", "listeners { port = 1 " + listener + " }");
    EXPECT_THAT(found, HasSubstr(why)) << listener;
    EXPECT_EQ(found == "valid", why == "valid") << found;
  }
}

TEST(ingress_gateway, validates_listeners_against_the_gateway) {
  const std::string listener =
      R"( listeners { port = 1 protocol = "http" services { name = "a" hosts = ["*"] } })";
  const auto with = [&](const std::string& more) {
    return verdict("ingress-gateway", more + listener);
  };
  EXPECT_EQ(with(listener), "port 1 declared on two listeners");
  EXPECT_THAT(with("listeners { port = 65536 }"), HasSubstr("not between 0 and 65535"));
  EXPECT_THAT(with("tls { enabled = true }"), HasSubstr("Host '*' is not allowed"));
  EXPECT_THAT(with(R"(tls { cipher_suites = ["a"] })"), HasSubstr("cipher suite"));
  EXPECT_THAT(with(R"(tls { sds { cluster_name = "c" } })"), HasSubstr("set for gateway"));
  EXPECT_EQ(with(R"(tls { sds { cluster_name = "c" cert_resource = "r" } })"), "valid");
}

TEST(terminating_gateway, validates_its_services) {
  const auto with = [](const std::string& service) {
    return verdict("terminating-gateway", R"(services { name = "a" } services { )" + service + "}");
  };
  EXPECT_EQ(with(R"(name = "*" ca_file = "ca")"), "valid");
  EXPECT_EQ(with(R"(name = "b" ca_file = "ca" cert_file = "c" key_file = "k")"), "valid");
  EXPECT_EQ(with(R"(name = "")"), "Service name cannot be blank.");
  EXPECT_THAT(with(R"(name = "A")"), HasSubstr("more than once"));
  EXPECT_THAT(with(R"(name = "b" cert_file = "c" key_file = "k")"), HasSubstr("TLS origination"));
}

}  // namespace
}  // namespace troupe::messages::config_entries::gateway_entry_cases
