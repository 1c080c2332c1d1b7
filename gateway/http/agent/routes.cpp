// The routes of this folder's endpoints.
#include "gateway/http/agent/agent.hpp"
#include "gateway/http/agent/serve_callers.hpp"
#include "gateway/http/agent/serve_services.hpp"
#include "gateway/http/agent/telemetry.hpp"
#include "gateway/http/route_table.hpp"

namespace troupe::gateway::routing {

namespace {

constexpr method_handler get_version{http_method::get, &answer<agent_version>};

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
constexpr route all_agent_routes[] = {
    {"/v1/agent/self", {{get<agent_self>}}},
    {"/v1/agent/version", {{get_version}}},
    {"/v1/agent/members", {{get<agent_members>}}},
    {"/v1/agent/services", {{{GET, &serve_services}}}},
    {"/v1/agent/service/", {{get<agent_service>}}},
    {"/v1/agent/checks", {{get<agent_checks>}}},
    {"/v1/agent/health/service/id/", {{get<agent_health_by_id>}}},
    {"/v1/agent/health/service/name/", {{get<agent_health_by_name>}}},
    {"/v1/agent/service/register", {{put<agent_service_register>}}, stored_agent_route},
    {"/v1/agent/service/update/", {{{GET, &read_service_below_update}, put<agent_service_update>}}, stored_agent_route},
    {"/v1/agent/service/deregister/", {{put<agent_service_deregister>}}, stored_agent_route},
    {"/v1/agent/service/maintenance/", {{put<agent_service_maintenance>}}, stored_agent_route},
    {"/v1/agent/maintenance", {{put<agent_maintenance>}}, plain_route},
    {"/v1/agent/check/register", {{put<agent_check_register>}}, stored_agent_route},
    {"/v1/agent/check/deregister/", {{put<agent_check_deregister>}}, check_output_route},
    {"/v1/agent/check/pass/", {{put<agent_check_pass>}}, heartbeat_route},
    {"/v1/agent/check/warn/", {{put<agent_check_warn>}}, heartbeat_route},
    {"/v1/agent/check/fail/", {{put<agent_check_fail>}}, heartbeat_route},
    {"/v1/agent/check/update/", {{put<agent_check_update>}}, heartbeat_route},
    {"/v1/agent/leave", {{put<agent_leave>}}, plain_route},
    {"/v1/agent/host", {{get<agent_host>}}},
    {"/v1/agent/reload", {{put<agent_reload>}}, plain_route},
    {"/v1/agent/metrics", {{get<agent_metrics>}}, priority_route},
    {"/v1/agent/metrics/stream", {{{GET, &serve_metrics_stream}}}, priority_route},
    {"/v1/agent/callers", {{{GET, &serve_callers}}}, priority_route},
    {"/v1/agent/crashes", {{{GET, &serve_crash_reports}}}},
    {"/v1/agent/monitor", {{{GET, &serve_monitor}}}},
    {"/v1/openapi.json", {{{GET, &answer<openapi_description>}}}},
    {"/debug/pprof/", {{{GET, &serve_profile}}}},
};
// clang-format on

}  // namespace

route_table agent_routes() {
  return all_agent_routes;
}

}  // namespace troupe::gateway::routing
