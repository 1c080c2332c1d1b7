#include "deploy/agent/config/agent_tls.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "actors/authorization/node_certificate.hpp"
#include "deploy/agent/config/agent_tls_expiry.hpp"

namespace troupe::agent {
namespace agent_tls_test {

constexpr std::int64_t hour = 3600;
constexpr std::int64_t day = 24 * hour;

bool is_server(const std::vector<std::string>& names, const std::string& datacenter,
               bool exists = true) {
  return names_a_server(names, datacenter, "consul.", exists);
}

TEST(server_identity, is_matched_as_a_host_name) {
  EXPECT_TRUE(is_server({"localhost", "server.DC1.consul"}, "dc1"));
  EXPECT_TRUE(is_server({"*.dc1.consul"}, "dc1"));
  EXPECT_FALSE(is_server({"*.dc1.consul"}, "dc2"));
  EXPECT_FALSE(is_server({"*.consul", "*.*.consul", "client.dc1.consul"}, "dc1"));
}

TEST(server_identity, is_not_gained_by_claiming_another_datacenter) {
  EXPECT_FALSE(is_server({"*.client.dc1.consul", "server.client.dc1.consul"}, "client.dc1"));
  EXPECT_FALSE(is_server({"server.dc1.consul"}, "DC1"));
  EXPECT_FALSE(is_server({"*.service.consul"}, "service", false));
  EXPECT_TRUE(is_server({"server.dc2.consul"}, "dc2", false));
}

TEST(server_identity, is_never_that_of_a_mesh_service) {
  EXPECT_FALSE(is_server({"*.dc1.consul", "spiffe://x.consul/ns/default/dc/dc1/svc/web"}, "dc1"));
}

TEST(node_identity, is_not_granted_by_a_wildcard) {
  EXPECT_TRUE(actors::node_certificate_of({"n1.client.dc1.consul"}, {"dc1", "consul"}));
  EXPECT_FALSE(actors::node_certificate_of({"*.client.dc1.consul"}, {"dc1", "consul"}));
}

TEST(certificate_expiry, is_announced_in_the_last_tenth_within_one_to_thirty_days) {
  const struct {
    std::int64_t lifetime;
    std::int64_t notice;
  } cases[] = {{3 * day, day}, {90 * day, 9 * day}, {3650 * day, 30 * day}};
  for (const auto& [lifetime, notice] : cases) {
    certificate_expiry_warnings warnings;
    EXPECT_FALSE(warnings.due({"a.pem", 0, lifetime}, lifetime - notice));
    EXPECT_TRUE(warnings.due({"a.pem", 0, lifetime}, lifetime - notice + 1));
  }
}

TEST(certificate_expiry, is_repeated_hourly_and_on_a_change) {
  certificate_expiry_warnings warnings;
  const actors::net::presented_certificate first{"a.pem", 0, day};
  EXPECT_EQ(warnings.due(first, day - hour - 1),
            "certificate will expire soon: file=a.pem expiration=1970-01-02T00:00:00Z");
  EXPECT_FALSE(warnings.due(first, day - 2));
  EXPECT_TRUE(warnings.due(first, day - 1));
  EXPECT_EQ(warnings.due(first, day),
            "certificate has expired: file=a.pem expiration=1970-01-02T00:00:00Z");
  EXPECT_FALSE(warnings.due(first, day + 1));
  EXPECT_TRUE(warnings.due({"b.pem", 0, day}, day + 1));
  EXPECT_TRUE(warnings.due({"a.pem", 0, day - 1}, day + 1));
}

}  // namespace agent_tls_test
}  // namespace troupe::agent
