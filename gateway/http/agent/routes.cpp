// The routes of this folder's endpoints.
#include "gateway/http/agent/agent.hpp"
#include "gateway/http/agent/serve_callers.hpp"
#include "gateway/http/agent/serve_services.hpp"
#include "gateway/http/agent/telemetry.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

namespace {

// A service whose ID starts with "update/" stays readable.
void read_service_below_update(gateway& self, exchange& what) {
  what.request.tail_at = std::string_view("/v1/agent/service/").size();
  serve<agent_service>(self, what);
}

constexpr audited_fields agent_objects[] = {
    {"ServiceDefinition", "service", "name", "id"},
    {"ServiceProxy", "proxy-destination", "destination_service_name", ""},
    {"CheckDefinition", "check", "name", "id"},
    {"CheckDefinition", "service", "", "service_id"},
};
constexpr route_traits stored_agent_route{body_kind::stored, admit_as::method, agent_objects};
constexpr route_traits check_output_route{body_kind::check_output, admit_as::method, url_only};
constexpr route_traits heartbeat_route{body_kind::check_output, admit_as::priority, url_only};

// clang-format off
constexpr operation agent_operations[] = {
    {section::agent, "GET /v1/agent/self", serve<agent_self>,
     {.summary = "Read this agent's configuration and state", .acl = "agent:read", .response = "AgentSelf"}},
    {section::agent, "GET /v1/agent/version", answer<agent_version>,
     {.summary = "Read the build's version", .acl = "none", .response = "AgentVersion"}},
    {section::agent, "GET /v1/agent/members", serve<agent_members>,
     {.summary = "List gossip members", .acl = "filtered by node:read", .query = "wan/members segment filter",
      .response = "Member[]"}},
    {section::agent_services, "GET /v1/agent/services", serve_services,
     {.summary = "List this agent's services", .acl = "filtered by service:read", .query = "filter",
      .response = "AgentService{}"}},
    {section::agent_services, "GET /v1/agent/service/{id}", serve<agent_service>,
     {.summary = "Read a local service", .acl = "service:read", .query = "hash wait", .response = "AgentService",
      .headers = "X-Consul-ContentHash"}},
    {section::agent_checks, "GET /v1/agent/checks", serve<agent_checks>,
     {.summary = "List this agent's checks", .acl = "filtered by service:read, or node:read for node checks",
      .query = "filter", .response = "HealthCheck{}"}},
    {section::agent_services, "GET /v1/agent/health/service/id/{id}", serve<agent_health_by_id>,
     {.summary = "Read the health of a local service", .acl = "service:read", .query = "format/health",
      .response = "AgentServiceHealth text/plain", .returns = "Passing.",
      .statuses = {{{404, "No such service.", "UnknownServiceHealth"}, {429, "Warning.", "AgentServiceHealth"},
      {503, "Critical, or in maintenance.", "AgentServiceHealth"}}}}},
    {section::agent_services, "GET /v1/agent/health/service/name/{service}", serve<agent_health_by_name>,
     {.summary = "Read the health of a service's local instances", .acl = "service:read", .query = "format/health",
      .response = "AgentServiceHealth[] text/plain", .returns = "All are passing.",
      .statuses = {{{404, "No such service.", "AgentServiceHealth[]"},
      {429, "The worst is warning.", "AgentServiceHealth[]"},
      {503, "The worst is critical, or in maintenance.", "AgentServiceHealth[]"}}}}},
    {section::agent_services, "PUT /v1/agent/service/register", serve<agent_service_register>, stored_agent_route,
     {.summary = "Register a service with this agent",
      .acl = "service:write, also on its sidecar, a proxy's destination and what it replaces",
      .query = "replace-existing-checks", .body = "ServiceDefinition"}},
    {section::agent_services, "GET /v1/agent/service/update/{id}", read_service_below_update, {.is_listed = false}},
    {section::agent_services, "PUT /v1/agent/service/update/{id}", serve<agent_service_update>, stored_agent_route,
     {.summary = "Change a local service's tags and metadata",
      .description = "Atomic and persisted. The service's checks keep their state. A sidecar follows while its tags, "
                     "or its metadata, equal the service's.",
      .acl = "service:write, also on a sidecar that follows and a proxy's destination", .body = "ServiceUpdate",
      .statuses = {{{409, "The service is defined in a configuration file."}}}}},
    {section::agent_services, "PUT /v1/agent/service/deregister/{id}", serve<agent_service_deregister>, stored_agent_route,
     {.summary = "Deregister a service with its checks and sidecar", .acl = "service:write", .query = "node/agent dc"}},
    {section::agent_services, "PUT /v1/agent/service/maintenance/{id}", serve<agent_service_maintenance>, stored_agent_route,
     {.summary = "Set a service's maintenance mode", .acl = "service:write", .query = "enable! reason node/agent dc"}},
    {section::agent, "PUT /v1/agent/maintenance", serve<agent_maintenance>, plain_route,
     {.summary = "Set the node's maintenance mode", .acl = "node:write", .query = "enable! reason node/agent dc"}},
    {section::agent_checks, "PUT /v1/agent/check/register", serve<agent_check_register>, stored_agent_route,
     {.summary = "Register a check with this agent", .acl = "service:write, or node:write for a node check",
      .body = "CheckDefinition"}},
    {section::agent_checks, "PUT /v1/agent/check/deregister/{id}", serve<agent_check_deregister>, check_output_route,
     {.summary = "Deregister a check", .acl = "service:write, or node:write for a node check"}},
    {section::agent_checks, "PUT /v1/agent/check/pass/{id}", serve<agent_check_pass>, heartbeat_route,
     {.summary = "Set a TTL check to passing", .acl = "service:write, or node:write for a node check",
      .query = "note"}},
    {section::agent_checks, "PUT /v1/agent/check/warn/{id}", serve<agent_check_warn>, heartbeat_route,
     {.summary = "Set a TTL check to warning", .acl = "service:write, or node:write for a node check",
      .query = "note"}},
    {section::agent_checks, "PUT /v1/agent/check/fail/{id}", serve<agent_check_fail>, heartbeat_route,
     {.summary = "Set a TTL check to critical", .acl = "service:write, or node:write for a node check",
      .query = "note"}},
    {section::agent_checks, "PUT /v1/agent/check/update/{id}", serve<agent_check_update>, heartbeat_route,
     {.summary = "Set a TTL check's status and output", .acl = "service:write, or node:write for a node check",
      .body = "TtlUpdateBody"}},
    {section::agent, "PUT /v1/agent/leave", serve<agent_leave>, plain_route,
     {.summary = "Leave the cluster and shut down", .acl = "agent:write"}},
    {section::agent, "GET /v1/agent/host", serve<agent_host>,
     {.summary = "Read facts about the host", .acl = "operator:read", .response = "AgentHost"}},
    {section::agent, "PUT /v1/agent/reload", serve<agent_reload>, plain_route,
     {.summary = "Reload the configuration", .acl = "agent:write",
      .headers = "X-Troupe-Restart-Required X-Troupe-New-Warnings"}},
    {section::agent, "GET /v1/agent/metrics", serve<agent_metrics>, priority_route,
     {.summary = "Read metrics", .acl = "agent:read", .query = "format/metrics",
      .response = "AgentMetrics text/plain"}},
    {section::agent, "GET /v1/agent/metrics/stream", serve_metrics_stream, priority_route,
     {.summary = "Stream metrics", .acl = "agent:read", .response = "AgentMetrics",
      .returns = "One JSON document per interval, without end."}},
    {section::agent_services, "GET /v1/agent/callers", serve_callers, priority_route,
     {.summary = "List the callers that cause this agent's load", .acl = "agent:read", .response = "CallerLoad[]"}},
    {section::agent, "GET /v1/agent/crashes", serve_crash_reports,
     {.summary = "Read the five newest crash reports", .acl = "operator:read", .response = "text/plain"}},
    {section::agent, "GET /v1/agent/monitor", serve_monitor,
     {.summary = "Stream the log", .acl = "agent:read", .query = "loglevel logjson", .response = "text/plain"}},
    {section::agent, "GET /v1/openapi.json", answer<openapi_description>,
     {.summary = "Read this document", .acl = "none", .response = "object"}},
    {section::agent, "GET /debug/pprof/{profile}", serve_profile,
     {.summary = "Take a profile: profile, trace, goroutine or heap",
      .description = "Requires enable_debug or ACLs. Without a name, lists the profiles.", .acl = "operator:read",
      .query = "seconds", .response = "application/octet-stream text/plain"}},
};

constexpr api_definition agent_definitions[] = {
    define_header("X-Troupe-New-Warnings",
        "The number of logged warnings that the previous configuration did not have. Absent if there are none."),
    define_header("X-Troupe-Restart-Required",
        "The changed settings that need a restart, separated by commas. Absent if there are none."),
    define_parameter("enable", "boolean", "Enable or disable maintenance mode."),
    define_parameter("format/health", "enum text", "Return only the status, as text."),
    define_parameter("format/metrics", "enum prometheus",
        "Return the Prometheus text format. Requires telemetry.prometheus_retention_time."),
    define_parameter("hash", "string", "Block until the content hash differs from this one."),
    define_parameter("logjson", "flag", "Log lines as JSON."),
    define_parameter("loglevel", "string", "trace, debug, info, warn or error. Default: info."),
    define_parameter("node/agent", "string", "Act on the agent of this node instead."),
    define_parameter("note", "string", "Output of the check."),
    define_parameter("reason", "string", "Shown in the notes of the maintenance check."),
    define_parameter("replace-existing-checks", "boolean",
        "Remove checks of the service that the request does not list."),
    define_parameter("seconds", "integer", "Duration of a profile or trace. Default: 30, maximum: 600."),
    define_parameter("wan/members", "string", "Any non-empty value selects the WAN pool."),
    define_header("X-Consul-ContentHash", "Pass it as ?hash to wait for the next change."),
    define_schema("AgentSelf", "+AgentSelf DebugConfig:object Stats:string{}{}"),
    define_schema("AgentVersion", "SHA:string BuildDate:string HumanVersion:string FIPS:string"),
    define_schema("UnknownServiceHealth", "AggregatedStatus:string Service:AgentService? Checks:HealthCheck[]?"),
    define_field("CheckDefinition", "ExpectedStatus",
        "HTTP checks only: the status codes and ranges that pass, such as 200-299,401. Default: 200-299."),
    define_field("CheckDefinition", "ExpectedBodyPattern",
        "HTTP checks only: an RE2 pattern that must match in the first 64 KiB of the body."),
    define_field("ServiceDefinition", "Hosted", "For a sidecar or proxy: the agent runs it."),
    define_field("ServiceUpdate", "ReplaceTags",
        "The new tags; an empty list removes all. Cannot be combined with AddTags or RemoveTags."),
    define_field("ServiceUpdate", "AddTags", "Appended, unless the service has them."),
    define_field("ServiceUpdate", "RemoveTags", "Removed, if the service has them."),
    define_field("ServiceUpdate", "SetMeta", "Added or overwritten. Other keys stay."),
    define_field("ServiceUpdate", "RemoveMeta", "Keys to remove, if the service has them."),
};
// clang-format on

}  // namespace

route_table agent_routes() {
  return {agent_operations, agent_definitions};
}

}  // namespace troupe::gateway::routing
