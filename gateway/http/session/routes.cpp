// The routes of this folder's endpoints.
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/session/session.hpp"

namespace troupe::gateway::routing {

namespace {

constexpr audited_fields session_objects[] = {
    {"Session", "session", "name", ""},
    {"Session", "node", "node", ""},
};
constexpr route_traits stored_session_route{body_kind::stored, admit_as::method, session_objects};
constexpr route_traits small_session_route{body_kind::small, admit_as::method, session_objects};

// clang-format off
constexpr operation session_operations[] = {
    {section::sessions, "PUT /v1/session/create", serve<session_create>, stored_session_route,
     {.summary = "Create a session", .acl = "session:write", .query = "dc", .optional_body = "Session",
      .response = "CreatedID"}},
    {section::sessions, "PUT /v1/session/destroy/{id}", serve<session_destroy>, small_session_route,
     {.summary = "Destroy a session", .acl = "session:write", .query = "dc", .response = "boolean"}},
    {section::sessions, "PUT /v1/session/renew/{id}", serve<session_renew>, priority_route,
     {.summary = "Renew a session's TTL", .acl = "session:write", .query = "dc", .response = "Session[]"}},
    {section::sessions, "GET /v1/session/info/{id}", serve<session_info>,
     {.summary = "Read a session", .acl = "filtered by session:read", .query = "@blocking", .response = "Session[]"}},
    {section::sessions, "GET /v1/session/node/{node}", serve<session_node>,
     {.summary = "List a node's sessions", .acl = "filtered by session:read", .query = "@blocking",
      .response = "Session[]"}},
    {section::sessions, "GET /v1/session/list", serve<session_list>,
     {.summary = "List sessions", .acl = "filtered by session:read", .query = "@blocking", .response = "Session[]"}},
};
// clang-format on

}  // namespace

route_table session_routes() {
  return {session_operations};
}

}  // namespace troupe::gateway::routing
