// Where a mesh gateway listens. It reads the same keys as Envoy's gateways, so that one
// registration serves both. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "actors/mesh/mesh_proxy/socket_address.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::actors::mesh_proxy {

// Each address once. Adds to `refusals` if a key is mistyped or no address is left.
std::vector<socket_address> gateway_binds(const messages::NodeService& service,
                                          std::vector<std::string>& refusals);

bool is_gateway_bind_key(std::string_view key);

}  // namespace troupe::actors::mesh_proxy
