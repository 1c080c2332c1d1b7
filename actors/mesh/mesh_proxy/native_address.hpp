// Addresses and options as the socket calls take them.
#pragma once

#include <optional>
#include <string>

#include <sys/socket.h>

#include "actors/mesh/mesh_proxy/socket_address.hpp"

namespace troupe::actors::mesh_proxy {

struct native_address {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;

  // Unset: the host is a name, or the path is too long.
  static std::optional<native_address> of(const socket_address& address);

  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  bool is_unix() const { return storage.ss_family == AF_UNIX; }
  std::string text() const;
};

// Non-blocking; for TCP with TCP_NODELAY and keepalive, which accepted sockets inherit. -1 with
// errno set.
int open_stream_socket(const native_address& address);

// Empty if it is no socket.
std::string local_address_of(int descriptor);

std::string errno_text(int code);

}  // namespace troupe::actors::mesh_proxy
