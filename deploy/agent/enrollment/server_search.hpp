// Finds a server that responds to an enrollment request, among addresses of which most may be dead.
#pragma once

#include <string>
#include <vector>

#include "actors/rpc/transport/handshake.hpp"
#include "deploy/agent/config/address_program.hpp"
#include "messages/ca/enrollment.pb.h"
#include "messages/result.hpp"

namespace troupe::agent {

// An entry is an IP address or a host name with an optional port, provider=... or exec=...
struct server_sources {
  std::vector<std::string> rpc;
  // Their ports are those of gossip. They are tried on the ports of `rpc`, and on `default_port`.
  std::vector<std::string> gossip = {};
  int default_port = 0;
};

std::string host_of_address(const std::string& address);

// Blocks until a server accepts the request, or all have failed. Resolves every entry anew.
messages::result<messages::Enrolled> request_enrollment(const server_sources& sources,
                                                        const actors::link::dial_plan& plan,
                                                        const messages::EnrollRequest& request,
                                                        const cancel_check& is_canceled);

}  // namespace troupe::agent
