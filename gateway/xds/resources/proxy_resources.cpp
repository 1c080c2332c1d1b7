#include "gateway/xds/resources/proxy_resources.hpp"

#include "gateway/xds/resources/endpoint_updates.hpp"
#include "gateway/xds/resources/extensions.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::xds {

namespace {

m::result<void> add_resources_of_kind(const m::ProxyConfig& config, resource_set& out) {
  const auto& kind = config.service().kind();
  if (kind == "connect-proxy")
    return add_sidecar(config, out);
  if (kind == "ingress-gateway")
    return add_ingress_gateway(config, out);
  if (kind == "terminating-gateway")
    return add_terminating_gateway(config, out);
  if (kind == "api-gateway")
    return add_api_gateway(config, out);
  if (kind == "mesh-gateway")
    return add_mesh_gateway(config, out);
  return m::failure{m::errc::failed,
                    "service " + m::go_quote(config.service().id()) + " is no proxy or gateway"};
}

}  // namespace

m::result<resource_set> build_resources(const m::ProxyConfig& config) {
  resource_set out;
  out.set_partial(config.partial() || !config.awaited().empty());
  report_settings(config, out);
  // A terminating gateway has only the leaves of its services, and a mesh gateway has none.
  if (config.has_leaf())
    add_leaf_secret(config.leaf(), out);
  add_roots_secret(config, out);
  for (const auto& upstream : config.upstreams()) {
    for (const auto& [id, target] : upstream.targets()) {
      if (target.prefers_locality())
        out.zoned_clusters().insert(target_cluster_name(upstream, id));
    }
  }
  if (auto added = add_resources_of_kind(config, out); !added)
    return added.error();
  if (auto applied = apply_extensions(config, out); !applied)
    return applied.error();
  return out;
}

}  // namespace troupe::gateway::xds
