#include "actors/mesh/proxy_config/jwt_inputs.hpp"

#include "actors/mesh/proxy_config/missing_input.hpp"
#include "messages/config_entry/jwt_references.hpp"

namespace troupe::actors::proxy_config {

bool add_jwt_providers(watch_source& watches, m::ProxyConfig& config) {
  using m::config_entries::add_provider_names;
  m::config_entries::provider_names names;
  add_provider_names(config.intentions(), names);
  for (const auto& service : config.terminated())
    add_provider_names(service.intentions(), names);
  // No name would ask for all providers.
  names.erase("");

  missing_input missing;
  for (const auto& name : names) {
    m::ConfigEntriesQuery query;
    query.set_kind("jwt-provider");
    query.set_name(name);
    const auto* found = missing.unless_absent(watches.get<m::ConfigEntries>(query), name);
    if (found != nullptr && !found->entries().empty())
      *config.add_jwt_providers() = found->entries(0).jwt_provider();
  }
  return !missing.has_unknown();
}

}  // namespace troupe::actors::proxy_config
