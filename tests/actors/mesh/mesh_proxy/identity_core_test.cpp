#include "actors/mesh/mesh_proxy/identity_core.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::mesh_proxy {
namespace {

TEST(service_identity, parses_a_service) {
  const service_identity web{"a.consul", "dc1", "Web 1/2"};
  EXPECT_EQ(parse_service_identity("spiffe://A.consul/ns/default/dc/dc1/svc/Web%201%2f2"), web);
  EXPECT_EQ(
      parse_service_identity("spiffe://a.consul/ap/default/ns/default/dc/dc1/svc/Web%201%2F2"),
      web);
  EXPECT_TRUE(web.is_in("A.CONSUL"));
  EXPECT_FALSE(web.is_in("b.consul"));
  EXPECT_FALSE(web.is_in(""));
}

TEST(service_identity, refuses_everything_else) {
  for (const std::string path :
       {"", "/agent/client/dc/dc1/id/n1", "/agent/server/dc/dc1", "/gateway/mesh/dc/dc1",
        "/ns/other/dc/dc1/svc/web", "/ap/other/ns/default/dc/dc1/svc/web",
        "/ap/default2/ns/default/dc/dc1/svc/web", "/ns/default/dc//svc/web",
        "/ns/default/dc/dc1/svc/", "/ns/default/dc/dc1/svc/web/", "/ns/default/dc/dc1/svc/web?x",
        "/ns/default/dc/dc1/svc/web%00", "/ns/default/dc/dc1/svc/web%4",
        "/ns/default/dc/dc1/svc/web%4z", "/ns/default/dc/dc1/svc/a\nb"})
    EXPECT_FALSE(parse_service_identity("spiffe://a.consul" + path)) << path;
  EXPECT_FALSE(parse_service_identity("https://a.consul/ns/default/dc/dc1/svc/web"));
  EXPECT_FALSE(parse_service_identity("spiffe:///ns/default/dc/dc1/svc/web"));
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
