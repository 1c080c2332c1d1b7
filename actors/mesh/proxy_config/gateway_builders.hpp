// The parts of a configuration that ingress and terminating gateways have. Pure.
#pragma once

#include <optional>

#include "actors/mesh/proxy_config/config_builder.hpp"

namespace troupe::actors::proxy_config {

// Each fails while the gateway's entry is unknown; an ingress gateway without `previous` also while
// its routes or certificate are.
std::optional<m::failure> add_ingress_inputs(const agent_facts& agent,
                                             const m::ProxyConfig* previous, watch_source& watches,
                                             m::ProxyConfig& config);
std::optional<m::failure> add_terminating_inputs(const m::ProxyConfig* previous,
                                                 watch_source& watches, m::ProxyConfig& config);

inline watched<m::ConfigEntries> watch_entry(const std::string& kind, const std::string& name,
                                             watch_source& watches) {
  m::ConfigEntriesQuery query;
  query.set_kind(kind);
  query.set_name(name);
  return watches.get<m::ConfigEntries>(std::move(query));
}

// The peers that a service is exported to.
inline watched<m::PeerTrustBundles> watch_consumers(const std::string& service,
                                                    watch_source& watches) {
  m::PeerTrustQuery query;
  query.set_exported_service(service);
  return watches.get<m::PeerTrustBundles>(std::move(query));
}

// Only a wildcard needs them: they leave out what the token may not read.
inline watched<m::GatewayServices> watch_links(const std::string& gateway, watch_source& watches) {
  m::GatewayServicesQuery query;
  query.mutable_options()->set_consistency(m::STALE);
  query.set_gateway(gateway);
  return watches.get<m::GatewayServices>(std::move(query));
}

}  // namespace troupe::actors::proxy_config
