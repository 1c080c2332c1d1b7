#include "actors/proxy_config/jwt_inputs.hpp"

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

  bool is_complete = true;
  for (const auto& name : names) {
    m::ConfigEntriesQuery query;
    query.set_kind("jwt-provider");
    query.set_name(name);
    const auto found = watches.get<m::ConfigEntries>(query);
    if (found.response != nullptr && !found.response->entries().empty())
      *config.add_jwt_providers() = found.response->entries(0).jwt_provider();
    is_complete = is_complete && (found.response != nullptr || found.failure != nullptr);
  }
  return is_complete;
}

}  // namespace troupe::actors::proxy_config
