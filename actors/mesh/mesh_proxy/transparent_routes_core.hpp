// Where a transparent proxy sends a connection, by its original destination. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/mesh/mesh_proxy/socket_address.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::mesh_proxy {

enum class route_kind : std::uint8_t {
  service,      // a virtual address
  instance,     // dialed directly; `detail` is its target
  destination,  // behind a terminating gateway; `detail` is the address that matched
  passthrough,
  needs_server_name,
  unknown,  // a later configuration may have a route
  refused,  // `detail` says why
};

struct transparent_route {
  route_kind kind = route_kind::refused;
  int upstream = -1;  // in ProxyConfig.upstreams, for the first three kinds
  std::string detail = {};
};

class transparent_routes {
 public:
  transparent_routes() = default;
  transparent_routes(const messages::ProxyConfig& config, std::vector<std::string>& warnings);

  // `server_name` is unset until the first bytes were inspected, and empty if they have none.
  transparent_route find(const socket_address& original,
                         const std::optional<std::string>& server_name) const;
  bool allows_passthrough() const { return allows_passthrough_; }

 private:
  using route_table = std::map<std::pair<std::string, int>, transparent_route>;

  void add_destination(const messages::ProxyUpstream& upstream, int index,
                       std::vector<std::string>& warnings);

  route_table by_address_;  // the address's bytes, and a port or 0 for any
  route_table by_server_name_;
  std::set<int> inspected_ports_;
  std::set<int> host_header_ports_;
  bool is_complete_ = true;
  bool allows_passthrough_ = false;
};

// The route's upstream, with the targets and splits that its connections take.
messages::ProxyUpstream upstream_of(const transparent_route& route, const socket_address& original,
                                    const messages::ProxyConfig& config);

// For a partial configuration: keeps the implied upstreams and virtual addresses that it lacks.
void keep_implied_upstreams(const messages::ProxyConfig& before, messages::ProxyConfig& config);

}  // namespace troupe::actors::mesh_proxy
