// The routes of this folder's endpoints.
#include "gateway/http/intention/intention.hpp"
#include "gateway/http/intention/observed.hpp"
#include "gateway/http/intention/serve_decisions.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

namespace {

constexpr audited_fields intention_objects[] = {
    {"ConnectAuthorization", "service", "target", ""},
    {"IntentionWrite", "intention", "destination", "id"},
    {"SourceIntention", "intention-source", "name", ""},
};
constexpr route_traits small_intention_route{body_kind::small, admit_as::method, intention_objects};
constexpr route_traits stored_intention_route{body_kind::stored, admit_as::method,
                                              intention_objects};

// clang-format off
constexpr operation intention_operations[] = {
    {section::service_mesh, "POST /v1/agent/connect/authorize", serve_authorize, small_intention_route,
     {.summary = "Authorize an inbound connection", .acl = "service:write and intention:read on the target",
      .body = "ConnectAuthorization", .response = "AuthorizationDecision"}},
    {section::intentions, "GET /v1/connect/intentions", serve<intention_list>,
     {.summary = "List intentions", .acl = "filtered by intention:read", .query = "@blocking filter",
      .response = "Intention[]"}},
    {section::intentions, "POST /v1/connect/intentions", serve<intention_write_by_id>, stored_intention_route,
     {.summary = "Create an intention with an ID (legacy)", .acl = "intention:write", .query = "dc",
      .body = "Intention", .response = "CreatedID"}},
    {section::intentions, "GET /v1/connect/intentions/match", serve<intention_match>,
     {.summary = "List the intentions that match services, by precedence", .acl = "intention:read",
      .query = "@blocking @cached by! name/intention!", .response = "Intention[]?{}"}},
    {section::intentions, "GET /v1/connect/intentions/check", serve_intention_check,
     {.summary = "Test whether a connection is allowed",
      .acl = "service:read on the destination; intention:read for ?explain",
      .query = "@read source! destination! source-type explain", .response = "IntentionCheck"}},
    {section::intentions, "GET /v1/connect/intentions/exact", serve<intention_by_name>,
     {.summary = "Read an intention by name", .acl = "intention:read", .query = "@blocking source! destination!",
      .response = "Intention"}},
    {section::intentions, "PUT /v1/connect/intentions/exact", serve<intention_write_by_name>, stored_intention_route,
     {.summary = "Create or replace an intention by name", .acl = "intention:write", .query = "dc source! destination!",
      .body = "Intention", .response = "boolean"}},
    {section::intentions, "DELETE /v1/connect/intentions/exact", serve<intention_write_by_name>, stored_intention_route,
     {.summary = "Delete an intention by name", .acl = "intention:write", .query = "dc source! destination!",
      .response = "boolean"}},
    {section::intentions, "GET /v1/connect/intentions/observed", serve<observed_list>,
     {.summary = "List the connections that proxies observed", .acl = "filtered by intention:read",
      .query = "@blocking filter destination complete", .response = "ObservedPair[]"}},
    {section::intentions, "PUT /v1/connect/intentions/observed", serve<observed_report>, stored_intention_route,
     {.summary = "Report observed connections", .acl = "service:write on each destination", .query = "dc",
      .body = "ObservedPair[]", .response = "boolean"}},
    {section::intentions, "DELETE /v1/connect/intentions/observed", serve<observed_clear>, stored_intention_route,
     {.summary = "Clear observed connections", .acl = "intention:write", .query = "dc destination",
      .response = "boolean"}},
    {section::intentions, "GET /v1/connect/intentions/{id}", serve<intention_by_id>,
     {.summary = "Read an intention by ID (legacy)", .acl = "intention:read", .query = "@blocking",
      .response = "Intention"}},
    {section::intentions, "PUT /v1/connect/intentions/{id}", serve<intention_write_by_id>, stored_intention_route,
     {.summary = "Update an intention by ID (legacy)", .acl = "intention:write", .query = "dc", .body = "Intention",
      .response = "CreatedID"}},
    {section::intentions, "DELETE /v1/connect/intentions/{id}", serve<intention_write_by_id>, stored_intention_route,
     {.summary = "Delete an intention by ID (legacy)", .acl = "intention:write", .query = "dc", .response = "boolean"}},
};

constexpr api_definition intention_definitions[] = {
    define_parameter("by", "enum source destination", "Which side of the intention the names match."),
    define_parameter("complete", "flag", "Respond with 403 if ACLs would hide a result."),
    define_parameter("destination", "string", "Name of the destination service."),
    define_parameter("explain", "flag", "Include the matching intentions and the default policy."),
    define_parameter("name/intention", "string[]", "Service names to match."),
    define_parameter("source", "string", "Name of the source service."),
    define_parameter("source-type", "enum consul", "Type of the source."),
    define_schema("AuthorizationDecision", "Authorized:boolean Reason:string"),
};
// clang-format on

}  // namespace

route_table intention_routes() {
  return {intention_operations, intention_definitions};
}

}  // namespace troupe::gateway::routing
