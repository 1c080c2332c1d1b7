// The routes of this folder's endpoints.
#include "gateway/http/operation.hpp"
#include "gateway/http/peering/peering.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

namespace {

constexpr audited_fields peering_objects[] = {
    {"PeeringTokenRequest", "peering", "peer_name", ""},
    {"PeeringEstablishRequest", "peering", "peer_name", ""},
    {"PeeringDeleteRequest", "peering", "peer_name", ""},
};
constexpr route_traits small_peering_route{body_kind::small, admit_as::method, peering_objects};

// clang-format off
constexpr operation peering_operations[] = {
    {section::peering, "POST /v1/peering/token", serve<peering_token>, small_peering_route,
     {.summary = "Generate a peering token",
      .description = "It works once, for seven days, and voids an earlier token of that name.", .acl = "peering:write",
      .query = "dc", .body = "PeeringTokenRequest", .response = "PeeringTokenIssued"}},
    {section::peering, "POST /v1/peering/establish", serve<peering_establish>, small_peering_route,
     {.summary = "Redeem another cluster's peering token", .acl = "peering:write", .query = "dc",
      .body = "PeeringEstablishRequest", .response = "object"}},
    {section::peering, "GET /v1/peering/{name}", serve<peering_read>,
     {.summary = "Read a peering", .acl = "peering:read", .query = "@blocking", .response = "PeeringInfo",
      .statuses = {{{404, "No such peering."}}}}},
    {section::peering, "DELETE /v1/peering/{name}", serve<peering_delete>, small_peering_route,
     {.summary = "Delete a peering", .acl = "peering:write", .query = "dc"}},
    {section::peering, "GET /v1/peerings", serve<peering_list>,
     {.summary = "List peerings", .acl = "peering:read", .query = "@blocking", .response = "PeeringInfo[]"}},
    {section::internal, "GET /v1/internal/ui/exported-services", serve<peer_exports>,
     {.summary = "List the services exported to a peer", .acl = "mesh:write, or filtered by service:read",
      .query = "@blocking peer!", .response = "PeerExport[]"}},
};
// clang-format on

}  // namespace

route_table peering_routes() {
  return {peering_operations};
}

}  // namespace troupe::gateway::routing
