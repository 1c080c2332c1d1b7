// Resolves one upstream of a proxy to its targets and their endpoints. Pure.
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>

#include "actors/mesh/proxy_config/config_builder.hpp"
#include "actors/mesh/proxy_config/watch_source.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::proxy_config {

struct upstream_origin {
  const std::string& datacenter;
  const std::string& node;
  const std::string& trust_domain;
  std::string gateway_mode = {};  // the proxy's, for an upstream without one
  bool is_proxyless = false;
  m::Locality locality = {};
};

// A failed lookup becomes a `problem` of `out` or of a target, which may then be `unknown`.
void build_upstream(const m::Upstream& definition, const upstream_origin& origin,
                    watch_source& watches, m::ProxyUpstream& out);

// Whether a starting proxy waits for a lookup of this upstream.
bool is_awaited(const m::ProxyUpstream& upstream, const std::string& datacenter);
// Whether traffic may move from `before` to `next`.
bool can_replace(const m::ProxyUpstream& before, const m::ProxyUpstream& next,
                 const std::string& datacenter);
// Takes from `before` what is unknown, or everything while traffic may not move yet.
void carry_over(const m::ProxyUpstream& before, const std::string& datacenter,
                m::ProxyUpstream& next);

// The sidecars, native instances and terminating gateways of a target.
watched<m::ServiceHealth> mesh_instances(const m::ChainTarget& target, watch_source& watches);

m::ProxyEndpoint endpoint_of(const m::CheckServiceNode& instance, bool is_remote,
                             bool only_passing);
void sort_endpoints(m::ProxyTarget& target);
// Sorted, so that the same instances in another order are no change.
template <class Instances>
void add_endpoints(const Instances& instances, bool is_remote, bool only_passing,
                   m::ProxyTarget& out) {
  for (const m::CheckServiceNode& instance : instances) {
    if (auto endpoint = endpoint_of(instance, is_remote, only_passing); endpoint.port() > 0)
      *out.add_endpoints() = std::move(endpoint);
  }
  sort_endpoints(out);
}

upstream_origin origin_of(const agent_facts& agent, const m::ProxyConfig& config);

// Appends upstreams to a configuration. One whose inputs have not arrived stays as it was.
class upstream_list {
 public:
  upstream_list(const agent_facts& agent, const m::ProxyConfig* previous, watch_source& watches,
                m::ProxyConfig& config);

  m::ProxyUpstream& add(const m::Upstream& definition);
  bool is_complete() const { return is_complete_; }

 private:
  const agent_facts& agent_;
  watch_source& watches_;
  m::ProxyConfig& config_;
  std::unordered_map<std::string_view, const m::ProxyUpstream*> before_;
  bool is_complete_ = true;
};

}  // namespace troupe::actors::proxy_config
