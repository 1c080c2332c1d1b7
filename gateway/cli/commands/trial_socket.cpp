#include "gateway/cli/commands/trial_socket.hpp"

#include <netdb.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe::gateway::cli {

trial_socket::trial_socket(const xds::bootstrap_address& address) {
  if (!address.socket_path.empty()) {
    sockaddr_un local{};
    local.sun_family = AF_UNIX;
    if (address.socket_path.copy(local.sun_path, sizeof local.sun_path) < sizeof local.sun_path)
      connect_to(reinterpret_cast<const sockaddr*>(&local), sizeof local);
    else
      error_ = ENAMETOOLONG;
    return;
  }
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.ip.c_str(), std::to_string(address.port).c_str(), &hints, &found) ==
      0) {
    connect_to(found->ai_addr, found->ai_addrlen);
    ::freeaddrinfo(found);
  }
}

trial_socket::~trial_socket() {
  if (descriptor_ >= 0)
    ::close(descriptor_);
}

void trial_socket::connect_to(const sockaddr* address, socklen_t size) {
  descriptor_ = ::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval timeout{.tv_sec = 5, .tv_usec = 0};
  ::setsockopt(descriptor_, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  ::setsockopt(descriptor_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  error_ = ::connect(descriptor_, address, size) == 0 ? 0 : errno;
  if (error_ == EINPROGRESS)
    error_ = ETIMEDOUT;
}

}  // namespace troupe::gateway::cli
