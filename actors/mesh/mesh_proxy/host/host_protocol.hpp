// What an agent and its sidecar hosts exchange.
#pragma once

#include <cstdint>
#include <string>

#include "messages/mesh/sidecar_host.pb.h"

namespace troupe::actors::mesh_proxy {

// Raise it when an older host would ignore something protective, in a frame or in a ProxyConfig.
// An agent ends a host of another protocol, with its connections.
inline constexpr std::uint32_t host_protocol = 1;

using host_frame = messages::SidecarFrame;

inline host_frame frame_about(const std::string& id) {
  host_frame frame;
  frame.set_id(id);
  return frame;
}

}  // namespace troupe::actors::mesh_proxy
