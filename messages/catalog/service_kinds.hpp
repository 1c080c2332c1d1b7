// The kinds of services that are a part of the mesh, as they are counted.
#pragma once

#include <array>

namespace troupe::messages {

inline constexpr std::array<const char*, 6> mesh_kinds{"api-gateway",   "connect-native",
                                                       "connect-proxy", "ingress-gateway",
                                                       "mesh-gateway",  "terminating-gateway"};

}  // namespace troupe::messages
