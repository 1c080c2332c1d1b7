#include "actors/mesh/mesh_proxy/sni_routes_core.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::mesh_proxy {
namespace {

TEST(sni_routes, an_exact_name_wins_and_then_the_longest_suffix) {
  messages::MeshGatewayConfig config;
  for (const char* sni : {"*.consul", "*.DC2.consul", "Db.dc2.consul", ""})
    config.add_routes()->set_sni(sni);
  sni_routes routes;
  routes.update(config);
  const auto route_of = [&routes](std::string_view name) {
    const auto* found = routes.find(name);
    return found == nullptr ? "none" : found->sni();
  };
  EXPECT_EQ(route_of("db.dc2.consul"), "Db.dc2.consul");
  EXPECT_EQ(route_of("v1.db.dc2.consul"), "*.DC2.consul");
  EXPECT_EQ(route_of("db.otherdc2.consul"), "*.consul");
  EXPECT_EQ(route_of("dc2.consul"), "*.consul");
  for (const char* name : {"", "consul", ".consul", "db.consul.", "db.consul.example"})
    EXPECT_EQ(route_of(name), "none") << name;
  routes.update({});
  EXPECT_EQ(route_of("db.dc2.consul"), "none");
}

TEST(sni_routes, only_the_end_of_an_export_or_a_peering_withdraws_a_name) {
  messages::MeshGatewayConfig config;
  config.add_routes()->set_sni("routed.p.external.own");
  for (const char* sni : {"db.p.external.own", "*.q.external.own", "*.external.other"})
    config.add_peered_snis(sni);
  sni_routes routes;
  routes.update(config);
  for (const char* name :
       {"routed.p.external.own", "db.p.external.own", "a.b.q.external.own", "db.me.external.other",
        "db.dc1.internal.own", "db.external.internal.own"})
    EXPECT_FALSE(routes.is_withdrawn(name)) << name;
  for (const char* name : {"web.p.external.own", "db.me.external.gone", "db.internal.external.own"})
    EXPECT_TRUE(routes.is_withdrawn(name)) << name;
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
