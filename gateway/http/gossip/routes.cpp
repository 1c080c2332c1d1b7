// The routes of this folder's endpoints.
#include "gateway/http/gossip/event.hpp"
#include "gateway/http/gossip/pool.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

namespace {

// clang-format off
constexpr operation gossip_operations[] = {
    {section::agent, "PUT /v1/agent/join/{address}", serve<agent_join>, plain_route,
     {.summary = "Join another agent", .acl = "agent:write", .query = "wan"}},
    {section::agent, "PUT /v1/agent/force-leave/{node}", serve<agent_force_leave>, plain_route,
     {.summary = "Mark a failed member as left", .acl = "operator:write", .query = "prune wan"}},
    {section::events, "PUT /v1/event/fire/{name}", serve<event_fire>, plain_route,
     {.summary = "Fire a user event", .acl = "event:write", .query = "dc node/event service/event tag/event",
      .optional_body = "application/octet-stream", .response = "AgentEvent"}},
    {section::events, "GET /v1/event/list", serve<event_list>,
     {.summary = "List the recent events that this agent received", .acl = "filtered by event:read",
      .query = "index wait name/event", .response = "AgentEvent[]", .headers = "X-Consul-Index"}},
    {section::operator_, "GET /v1/operator/keyring", serve<keyring_list>,
     {.summary = "List gossip encryption keys", .acl = "keyring:read", .query = "relay-factor local-only",
      .response = "PoolKeyring[]"}},
    {section::operator_, "POST /v1/operator/keyring", serve<keyring_install>, plain_route,
     {.summary = "Install a gossip encryption key", .acl = "keyring:write", .query = "relay-factor",
      .body = "KeyringBody"}},
    {section::operator_, "PUT /v1/operator/keyring", serve<keyring_use>, plain_route,
     {.summary = "Make a gossip encryption key the primary", .acl = "keyring:write", .query = "relay-factor",
      .body = "KeyringBody"}},
    {section::operator_, "DELETE /v1/operator/keyring", serve<keyring_remove>, plain_route,
     {.summary = "Remove a gossip encryption key", .acl = "keyring:write", .query = "relay-factor",
      .body = "KeyringBody"}},
};

constexpr api_definition gossip_definitions[] = {
    define_parameter("local-only", "boolean", "Query only the local datacenter."),
    define_parameter("name/event", "string", "Only events with this name."),
    define_parameter("node/event", "string", "Regular expression: deliver only to matching nodes."),
    define_parameter("prune", "flag", "Also remove the node from the member list."),
    define_parameter("relay-factor", "integer", "Number of members, up to 5, that relay each response."),
    define_parameter("service/event", "string", "Regular expression: deliver only to nodes with a matching service."),
    define_parameter("tag/event", "string", "Regular expression on the tags of ?service."),
    define_parameter("wan", "flag", "Use the WAN pool."),
};
// clang-format on

}  // namespace

route_table gossip_routes() {
  return {gossip_operations, gossip_definitions};
}

}  // namespace troupe::gateway::routing
