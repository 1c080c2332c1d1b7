#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/config_entry/entry_rules.hpp"
#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/route_binding.hpp"

namespace troupe::messages::config_entries::api_gateway_cases {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using refusals = std::vector<std::pair<std::string, std::string>>;

ConfigEntry entry_of(const std::string& kind, const std::string& name, const std::string& fields) {
  auto entry = read_hcl("kind = \"" + kind + "\" name = \"" + name + "\" " + fields);
  EXPECT_TRUE(entry) << entry.error().detail;
  find_kind(*entry)->normalize(*entry);
  return *entry;
}

// Each case stands between `before` and `after`.
void expect_verdicts(const std::string& kind, const std::string& before, const std::string& after,
                     const refusals& cases) {
  for (const auto& [fields, expected] : cases) {
    const auto valid = check(entry_of(kind, "x", before + fields + after));
    EXPECT_THAT(valid ? "is accepted" : valid.error().detail, HasSubstr(expected)) << fields;
  }
}

TEST(api_gateway_entry, validates_listeners) {
  expect_verdicts(
      "api-gateway", "", "",
      {{R"(listeners { name = "a" port = 1 } listeners { name = "b" port = 2 })", "is accepted"},
       {"", "at least one listener"},
       {R"(listeners { port = 1 })", "listener name \"\" is invalid"},
       {R"(listeners { name = "a" port = 65536 })", "not between 1 and 65535"},
       {R"(listeners { name = "a" port = 1 } listeners { name = "a" port = 2 })", "multiple"},
       {R"(listeners { name = "a" port = 1 } listeners { name = "b" port = 1 })",
        "two listeners"}});
  expect_verdicts(
      "api-gateway", R"(listeners { name = "a" port = 1 )", "}",
      {{R"(protocol = "HTTP" hostname = "*.a.b" tls { certificates { name = "c" } })", "accepted"},
       {R"(protocol = "udp")", "unsupported listener protocol"},
       {R"(hostname = "a")", "not supported when using TCP"},
       {R"(override { jwt { providers { name = "p" } } })", "needs the protocol http"},
       {R"(protocol = "http" hostname = "a.*.b")", "left-most label"},
       {R"(protocol = "http" hostname = "a:80")", "valid DNS hostname"},
       {R"(protocol = "http" max_request_headers_kb = 8193)", "between 1 and 8192"},
       {R"(protocol = "http" default { jwt { providers { name = "" } } })", "name is required"},
       {R"(tls { min_version = "TLSv1_2" })", "would be plaintext"},
       {R"(tls { min_version = "1" certificates { name = "c" } })", "no matching TLS version"},
       {R"(tls { certificates { kind = "mesh" name = "c" } })", "invalid certificate Kind"}});
}

TEST(api_gateway_entry, validates_routes_and_certificate_paths) {
  expect_verdicts(
      "http-route", "rules {", "}",
      {{R"(matches { method = "get" } services { name = "a" })", "is accepted"},
       {R"(matches { method = "FETCH" })", "Rules[0]: Matches[0]: invalid Method"},
       {R"(matches { path { match = "exact" value = "a" } })", "must start with '/'"},
       {R"(matches { path { match = "suffix" value = "/a" } })", "invalid Path.Match"},
       {R"(matches { path { match = "regex" value = "(" } })", "error parsing regexp"},
       {R"(matches { headers { name = "a" value = "b" } })", "Match is required"},
       {R"(matches { headers { name = "a" match = "prefix" } })", "Value is required"},
       {R"(matches { query { name = "a" match = "suffix" value = "b" } })", "invalid Match"},
       {R"(filters { url_rewrite { path = "/a?b" } })", "must be only a path"},
       {R"(filters { headers { remove = ["a b"] } })", "not a valid header name"},
       {R"(filters { retry_filter { retry_on = ["never"] } })", "invalid condition"},
       {R"(filters { timeout_filter { idle_timeout = "-1s" } })", "must not be negative"},
       {R"(services { name = "a" weight = -1 })", "out of range"},
       {R"(services { name = "a" filters { jwt { providers { name = "p" } } } })", "of the rule"}});
  expect_verdicts("tcp-route", "", "",
                  {{R"(parents { name = "g" } services { name = "a" })", "is accepted"},
                   {R"(parents { kind = "ingress-gateway" name = "g" })", "unsupported parent"},
                   {R"(services { name = "a" } services { name = "b" })", "one service"}});
  expect_verdicts("file-system-certificate", R"(certificate = "/a" )", "",
                  {{R"(private_key = "/b")", "is accepted"},
                   {"", "PrivateKey is required"},
                   {R"(private_key = "-----BEGIN PRIVATE KEY-----")", "path of a file"}});
}

class route_binding_test : public testing::Test {
 protected:
  void add(const std::string& kind, const std::string& name, const std::string& fields) {
    google::protobuf::RepeatedPtrField<ConfigEntry> one;
    *one.Add() = entry_of(kind, name, fields);
    add_gateway_entries(one, config_);
  }
  void add_http(const std::string& name, const std::string& fields) {
    add("http-route", name, R"(rules { services { name = "web" } } )" + fields);
  }

  gateway_binding bound() const {
    return bind_routes(config_, [](const std::string& service) -> result<std::string> {
      return std::string(service == "web" ? "http2" : "tcp");
    });
  }

  template <class Conditions>
  static std::vector<std::string> reasons(const Conditions& conditions) {
    std::vector<std::string> all;
    for (const auto& condition : conditions)
      all.push_back(condition.reason());
    return all;
  }

 private:
  ProxyConfig config_;
};

TEST_F(route_binding_test, binds_by_section_protocol_and_host) {
  add("api-gateway", "g", R"(listeners { name = "any" port = 1 protocol = "http" }
      listeners { name = "wild" port = 2 protocol = "http" hostname = "*.Shop.test" }
      listeners { name = "raw" port = 3 })");
  add_http("a", R"(parents { name = "G" } hostnames = ["x.y.shop.test", "shop.test", "*.test"])");
  add_http("b", R"(parents { name = "g" section_name = "wild" })");
  add_http("c", R"(hostnames = ["shop.test"] parents { name = "other" }
      parents { name = "g" section_name = "wild" } parents { name = "g" section_name = "raw" }
      parents { name = "g" section_name = "none" })");
  const auto binding = bound();
  ASSERT_EQ(binding.listeners[0].http_routes.size(), 1);
  EXPECT_THAT(binding.listeners[0].http_routes[0].hosts,
              ElementsAre("*.test", "shop.test", "x.y.shop.test"));
  ASSERT_EQ(binding.listeners[1].http_routes.size(), 2);
  EXPECT_THAT(binding.listeners[1].http_routes[0].hosts,
              ElementsAre("*.shop.test", "x.y.shop.test"));
  EXPECT_THAT(binding.listeners[1].http_routes[1].hosts, ElementsAre("*.shop.test"));
  EXPECT_TRUE(binding.listeners[2].http_routes.empty());
  EXPECT_THAT(reasons(binding.routes.at({"http-route", "a"})), ElementsAre("Bound"));
  const auto& failed = binding.routes.at({"http-route", "c"});
  ASSERT_THAT(reasons(failed), ElementsAre("FailedToBind", "FailedToBind", "FailedToBind"));
  EXPECT_THAT(failed[0].message(), HasSubstr("none of the route's host names"));
  EXPECT_THAT(failed[1].message(), HasSubstr("has the protocol tcp"));
  EXPECT_THAT(failed[2].message(), HasSubstr("has no listener \"none\""));
}

TEST_F(route_binding_test, a_tcp_listener_takes_one_accepted_route) {
  add("api-gateway", "g", R"(listeners { name = "raw" port = 3 })");
  add("tcp-route", "a",
      R"(parents { name = "g" } parents { name = "g" } services { name = "db" })");
  add("tcp-route", "b", R"(parents { name = "g" } services { name = "web" })");
  EXPECT_EQ(bound().listeners[0].problem, "");
  EXPECT_THAT(bound().routes.at({"tcp-route", "b"})[0].message(), HasSubstr("does not match"));
  add("tcp-route", "c", R"(parents { name = "g" } services { name = "db" })");
  const auto binding = bound();
  EXPECT_THAT(binding.listeners[0].problem, HasSubstr("\"a\" and \"c\""));
  EXPECT_THAT(reasons(binding.status.conditions()),
              ElementsAre("Accepted", "ResolvedRefs", "RouteConflict"));
  EXPECT_THAT(reasons(binding.routes.at({"tcp-route", "c"})), ElementsAre("FailedToBind"));
}

TEST_F(route_binding_test, what_lacks_a_certificate_or_provider_is_not_served) {
  add("api-gateway", "g", R"(listeners { name = "open" port = 1 protocol = "http" }
      listeners { name = "tls" port = 2 tls { certificates { name = "C" } } }
      listeners { name = "jwt" port = 3 protocol = "http" default { jwt { providers { name = "p" } } } })");
  add("file-system-certificate", "c", "");
  add_http("a", R"(parents { name = "g" } rules { filters { jwt { providers { name = "P" } } } })");
  auto binding = bound();
  EXPECT_THAT(reasons(binding.status.conditions()),
              ElementsAre("InvalidJWTProviders", "ResolvedRefs", "InvalidCertificateRef",
                          "InvalidJWTProviderRef", "NoConflict", "NoConflict", "NoConflict"));
  EXPECT_THAT(reasons(binding.routes.at({"http-route", "a"})), ElementsAre("JWTProvidersNotFound"));
  EXPECT_THAT(binding.listeners[0].http_routes.at(0).problem, HasSubstr("does not exist"));

  add("inline-certificate", "c", "");
  add("jwt-provider", "p", "");
  binding = bound();
  EXPECT_EQ(binding.status.conditions(0).status(), "True");
  EXPECT_EQ(binding.listeners[1].problem + binding.listeners[2].problem, "");
  EXPECT_EQ(binding.listeners[0].http_routes.at(0).problem, "");
}

}  // namespace
}  // namespace troupe::messages::config_entries::api_gateway_cases
