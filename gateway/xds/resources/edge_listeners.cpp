#include "gateway/xds/resources/edge_listeners.hpp"

#include "messages/envoy/early_header_mutation.pb.h"
#include "messages/mesh/client_address.hpp"

namespace troupe::gateway::xds {

listener_v3::Listener make_edge_listener(const m::ProxyConfig& config, const std::string& name,
                                         const std::string& address, int port, resource_set& out) {
  const auto wanted = m::read_client_address(config.service().proxy().config());
  for (const auto& error : wanted.errors)
    out.warn(error);
  auto listener = make_listener(config, name, address, port, false);
  if (wanted.proxy_protocol)
    add_listener_filter("envoy.filters.listener.proxy_protocol",
                        "envoy.extensions.filters.listener.proxy_protocol.v3.ProxyProtocol",
                        listener);
  return listener;
}

void set_forwarded_headers(const m::ProxyConfig& config, http_manager& manager) {
  const auto wanted = m::read_client_address(config.service().proxy().config());
  if (!wanted.trusted_hops)
    return;
  manager.mutable_use_remote_address()->set_value(true);
  manager.set_preserve_external_request_id(true);
  manager.set_xff_num_trusted_hops(*wanted.trusted_hops);
  if (*wanted.trusted_hops > 0)
    return;
  // Envoy would append to the client's own list, and many applications read its first address.
  envoy::extensions::http::early_header_mutation::header_mutation::v3::HeaderMutation removal;
  removal.add_mutations()->set_remove("x-forwarded-for");
  auto& extension = *manager.add_early_header_mutation_extensions();
  extension.set_name("envoy.http.early_header_mutation.header_mutation");
  pack(removal, *extension.mutable_typed_config());
}

}  // namespace troupe::gateway::xds
