// What the connections of a transparent proxy's outbound listener share: the routes, and the
// upstreams that have no listener of their own.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "actors/mesh/mesh_proxy/proxy_connection.hpp"
#include "actors/mesh/mesh_proxy/transparent_routes_core.hpp"

namespace troupe::actors::mesh_proxy {

class transparent_router {
 public:
  // `config` is the sidecar's. update() must follow each change of it.
  transparent_router(proxy_state& state, const messages::ProxyConfig& config)
      : state_(state), config_(config) {}

  // Also decides again for the connections that wait or pass through. Returns warnings.
  std::vector<std::string> update();
  void forget_upstreams() { used_.clear(); }

  const transparent_routes& routes() const { return routes_; }
  std::shared_ptr<upstream_state> upstream_for(const transparent_route& route,
                                               const socket_address& original);

  // Unless the packet filter exempts the proxy's user, its own connections come back to it.
  void note_dial(const std::shared_ptr<proxy_connection>& connection);
  bool is_own_dial(const address_pair& addresses) const;

  log_limit failure_lines;

 private:
  struct used_upstream {
    std::shared_ptr<upstream_state> state;
    socket_address original;  // of its last connection
    bool is_current = false;
  };

  proxy_state& state_;
  const messages::ProxyConfig& config_;
  transparent_routes routes_;
  // By name, kind and detail. Made on first use: every service of the mesh may be an upstream,
  // and each would take a balancer and metric series.
  std::map<std::tuple<std::string, route_kind, std::string>, used_upstream> used_;
  std::map<address_pair, std::weak_ptr<proxy_connection>> dials_;
};

}  // namespace troupe::actors::mesh_proxy
