// A blocking connection on which every step times out after a few seconds.
#pragma once

#include <cerrno>

#include <sys/socket.h>

#include "gateway/xds/bootstrap/bootstrap.hpp"

namespace troupe::gateway::cli {

class trial_socket {
 public:
  explicit trial_socket(const xds::bootstrap_address& address);
  ~trial_socket();
  trial_socket(const trial_socket&) = delete;
  trial_socket& operator=(const trial_socket&) = delete;

  int descriptor() const { return descriptor_; }
  int error() const { return error_; }  // an errno; 0: it is connected

 private:
  void connect_to(const sockaddr* address, socklen_t size);

  int descriptor_ = -1;
  int error_ = EINVAL;
};

}  // namespace troupe::gateway::cli
