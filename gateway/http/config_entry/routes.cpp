// The routes of this folder's endpoints.
#include "gateway/http/config_entry/config_entry.hpp"
#include "gateway/http/config_entry/gateway_services.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway {

// Servers up to 0.10.0 do not know the request, and have no gateway entries.
template <>
api_response rendered_failure<gateway_services>(const m::failure& why) {
  if (why.code != m::errc::unknown_request || why.reason != m::error_reason::none)
    return render_failure(why);
  m::GatewayServices none;
  none.mutable_meta()->set_index(1);
  return gateway_services::render(none, {});
}

}  // namespace troupe::gateway

namespace troupe::gateway::routing {

namespace {

void read_config_path(gateway& self, exchange& what) {
  if (names_one_entry(what.request))
    serve<config_entry_read>(self, what);
  else
    serve<config_entry_list>(self, what);
}

constexpr audited_fields config_entry_objects[] = {
    {"SourceIntention", "intention-source", "name", ""},
};
constexpr route_traits discovery_chain_route{body_kind::small, admit_as::read, url_only};
constexpr route_traits config_entry_route{body_kind::config_entry, admit_as::method,
                                          config_entry_objects};
constexpr route_traits small_config_entry_route{body_kind::small, admit_as::method,
                                                config_entry_objects};

// clang-format off
constexpr operation config_entry_operations[] = {
    {section::config_entries, "GET /v1/discovery-chain/{service}", serve<discovery_chain>,
     {.summary = "Compile a service's discovery chain", .acl = "service:read", .query = "@blocking @cached compile-dc",
      .response = "DiscoveryChainResponse"}},
    {section::config_entries, "POST /v1/discovery-chain/{service}", serve<discovery_chain>, discovery_chain_route,
     {.summary = "Compile a discovery chain with overrides", .acl = "service:read",
      .query = "@blocking @cached compile-dc", .body = "DiscoveryChainOverrides",
      .response = "DiscoveryChainResponse"}},
    {section::config_entries, "GET /v1/exported-services", serve<exported_services>,
     {.summary = "List exported services", .acl = "mesh:read", .query = "@blocking", .response = "ResolvedExport[]"}},
    {section::catalog, "GET /v1/catalog/gateway-services/{gateway}", serve<gateway_services>,
     {.summary = "List the services behind a gateway", .acl = "service:read on the gateway; filtered by service:read",
      .query = "@blocking", .response = "GatewayService[]"}},
    {section::internal, "GET /v1/internal/ui/gateway-services-nodes/{gateway}", serve<gateway_service_summaries>,
     {.summary = "Summarize the services behind a gateway",
      .acl = "service:read on the gateway; filtered by service:read", .query = "@blocking",
      .response = "GatewayServiceSummary[]"}},
    {section::config_entries, "PUT /v1/config", serve<config_entry_set>, config_entry_route,
     {.summary = "Create or replace a config entry", .acl = "by kind: service:write, intention:write or mesh:write",
      .query = "dc cas", .body = "ConfigEntry", .response = "boolean", .returns = "false if ?cas failed."}},
    {section::config_entries, "GET /v1/config/{kind}", read_config_path,
     {.summary = "List the config entries of a kind", .acl = "filtered as for reading one", .query = "@blocking filter",
      .response = "ConfigEntry[]"}},
    {section::config_entries, "GET /v1/config/{kind}/{name}", read_config_path,
     {.summary = "Read a config entry", .acl = "by kind: service:read, intention:read, mesh:read or none",
      .query = "@blocking primary", .response = "ConfigEntry"}},
    {section::config_entries, "DELETE /v1/config/{kind}/{name}", serve<config_entry_delete>, small_config_entry_route,
     {.summary = "Delete a config entry", .acl = "by kind: service:write, intention:write or mesh:write",
      .query = "dc cas", .response = "boolean|object",
      .returns = "An empty object, or with ?cas whether it was deleted."}},
};

constexpr api_definition config_entry_definitions[] = {
    define_parameter("compile-dc", "string", "Compile the chain as seen from this datacenter."),
    define_parameter("primary", "flag",
        "Read from the primary datacenter, whose ModifyIndex a write with cas must present."),
    define_schema("DiscoveryChainOverrides",
        "OverrideMeshGateway:MeshGateway OverrideProtocol:string OverrideConnectTimeout:string"),
    define_schema("DiscoveryChainResponse", "Chain:DiscoveryChain"),
};
// clang-format on

}  // namespace

route_table config_entry_routes() {
  return {config_entry_operations, config_entry_definitions};
}

}  // namespace troupe::gateway::routing
