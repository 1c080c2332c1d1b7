#include "actors/net/host_name.hpp"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace troupe::actors::net {
namespace {

using namespace std::string_view_literals;

TEST(host_name, a_wildcard_is_one_whole_first_label) {
  EXPECT_TRUE(dns_name_matches("*.dc1.consul", "server.dc1.consul"));
  EXPECT_TRUE(dns_name_matches("*.consul", "my_db.consul"));
  for (const auto* host : {"dc1.consul", ".dc1.consul", "a.b.dc1.consul", "a.dc2.consul",
                           "a.dc1.consul.org", "a b.dc1.consul", "-a.dc1.consul"})
    EXPECT_FALSE(dns_name_matches("*.dc1.consul", host)) << host;
  for (const auto* san : {"*", "*.", "*.consul", "*.*.consul", "server.*.consul", "s*.dc1.consul"})
    EXPECT_FALSE(dns_name_matches(san, "server.dc1.consul")) << san;
  EXPECT_FALSE(dns_name_matches("*", "localhost"));
  EXPECT_FALSE(dns_name_matches("*.", "localhost."));
}

TEST(host_name, case_and_the_hosts_trailing_dot_are_ignored) {
  EXPECT_TRUE(dns_name_matches("Server.DC1.consul", "server.dc1.CONSUL."));
  EXPECT_FALSE(dns_name_matches("server.dc1.consul.", "server.dc1.consul"));
  EXPECT_FALSE(dns_name_matches("server.dc1.consul\0.org"sv, "server.dc1.consul"));
  EXPECT_FALSE(dns_name_matches("", ""));
}

TEST(host_name, addresses_are_compared_as_bytes) {
  const auto ipv4 = "\x7f\0\0\x01"sv;
  const auto ipv6 = std::string(15, '\0') + '\x01';
  EXPECT_TRUE(ip_address_matches(ipv4, "127.0.0.1"));
  EXPECT_TRUE(ip_address_matches(ipv4, "::ffff:127.0.0.1"));
  EXPECT_TRUE(ip_address_matches(ipv6, "[0:0::1]"));
  EXPECT_FALSE(ip_address_matches(ipv4, "127.0.0.2"));
  EXPECT_FALSE(ip_address_matches(ipv4, "localhost"));
  EXPECT_FALSE(ip_address_matches(ipv6, "0.0.0.1"));
}

}  // namespace
}  // namespace troupe::actors::net
