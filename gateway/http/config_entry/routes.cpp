// The routes of this folder's endpoints.
#include "gateway/http/config_entry/config_entry.hpp"
#include "gateway/http/route_table.hpp"

namespace troupe::gateway::routing {

namespace {

void read_config_path(gateway& self, exchange& what) {
  if (names_one_entry(what.request))
    serve<config_entry_read>(self, what);
  else
    serve<config_entry_list>(self, what);
}

// clang-format off
constexpr route routes[] = {
    {"/v1/discovery-chain/", {{get<discovery_chain>, post<discovery_chain>}}},
    {"/v1/exported-services", {{get<exported_services>}}},
    {"/v1/config", {{put<config_entry_set>}}},
    {"/v1/config/", {{{GET, &read_config_path}, del<config_entry_delete>}}},
};
// clang-format on

}  // namespace

route_table config_entry_routes() {
  return routes;
}

}  // namespace troupe::gateway::routing
