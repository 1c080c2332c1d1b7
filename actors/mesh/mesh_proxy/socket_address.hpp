// Where to listen or connect.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "messages/network/host_port.hpp"

namespace troupe::actors::mesh_proxy {

struct socket_address {
  std::string host = {};  // an IP address or a name; empty for a listener: all interfaces
  std::uint16_t port = 0;
  std::string path = {};              // of a Unix socket, in place of host and port
  std::optional<unsigned> mode = {};  // of a Unix listener's file

  std::string text() const { return path.empty() ? messages::host_port(host, port) : path; }
  bool operator==(const socket_address&) const = default;
};

}  // namespace troupe::actors::mesh_proxy
