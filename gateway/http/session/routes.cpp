// The routes of this folder's endpoints.
#include "gateway/http/route_table.hpp"
#include "gateway/http/session/session.hpp"

namespace troupe::gateway::routing {

namespace {

// clang-format off
constexpr route all_session_routes[] = {
    {"/v1/session/create", {{put<session_create>}}},
    {"/v1/session/destroy/", {{put<session_destroy>}}},
    {"/v1/session/renew/", {{put<session_renew>}}},
    {"/v1/session/info/", {{get<session_info>}}},
    {"/v1/session/node/", {{get<session_node>}}},
    {"/v1/session/list", {{get<session_list>}}},
};
// clang-format on

}  // namespace

route_table session_routes() {
  return all_session_routes;
}

}  // namespace troupe::gateway::routing
