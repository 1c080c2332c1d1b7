// The routes of this folder's endpoints.
#include "gateway/http/config_entry/config_entry.hpp"
#include "gateway/http/config_entry/gateway_services.hpp"
#include "gateway/http/route_table.hpp"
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
constexpr route all_config_entry_routes[] = {
    {"/v1/discovery-chain/", {{get<discovery_chain>, post<discovery_chain>}}, discovery_chain_route},
    {"/v1/exported-services", {{get<exported_services>}}},
    {"/v1/catalog/gateway-services/", {{get<gateway_services>}}},
    {"/v1/internal/ui/gateway-services-nodes/", {{get<gateway_service_summaries>}}},
    {"/v1/config", {{put<config_entry_set>}}, config_entry_route},
    {"/v1/config/", {{{GET, &read_config_path}, del<config_entry_delete>}}, small_config_entry_route},
};
// clang-format on

}  // namespace

route_table config_entry_routes() {
  return all_config_entry_routes;
}

}  // namespace troupe::gateway::routing
