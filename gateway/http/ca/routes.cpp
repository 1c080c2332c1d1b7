// The routes of this folder's endpoints.
#include "gateway/http/ca/connect.hpp"
#include "gateway/http/ca/join_token.hpp"
#include "gateway/http/ca/revocation.hpp"
#include "gateway/http/route_table.hpp"

namespace troupe::gateway::routing {

namespace {

// clang-format off
constexpr route all_ca_routes[] = {
    {"/v1/agent/connect/ca/roots", {{get<agent_ca_roots>}}},
    {"/v1/agent/connect/ca/leaf/", {{get<agent_ca_leaf>}}},
    {"/v1/connect/ca/roots", {{get<connect_ca_roots>}}},
    {"/v1/connect/ca/configuration", {{get<connect_ca_configuration>, put<connect_ca_configure>}}},
    {"/v1/operator/join-token", {{put<make_join_token>}}},
    {"/v1/operator/join-token/revoke", {{{PUT, &serve_join_token_revoke}}}},
    {"/v1/internal/service-virtual-ip", {{put<assign_virtual_ips>}}},
};
// clang-format on

}  // namespace

route_table ca_routes() {
  return all_ca_routes;
}

}  // namespace troupe::gateway::routing
