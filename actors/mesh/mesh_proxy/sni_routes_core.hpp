// Which route of a mesh gateway a server name takes. Pure.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::mesh_proxy {

class sni_routes {
 public:
  void update(const messages::MeshGatewayConfig& config);
  // `name` is in lower case. An exact name wins, then the longest "*.suffix". Null: there is none.
  // Valid until the next update().
  const messages::SniRoute* find(std::string_view name) const;
  // Whether it is a name between peers whose export or peering has ended. A route also goes with
  // its last instance, whose connections may finish.
  bool is_withdrawn(std::string_view name) const;

 private:
  using route_map = std::map<std::string, messages::SniRoute, std::less<>>;

  route_map by_name_;
  route_map by_suffix_;  // with its leading dot
  std::set<std::string, std::less<>> peered_;
};

}  // namespace troupe::actors::mesh_proxy
