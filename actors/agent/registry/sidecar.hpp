// The definition of a sidecar proxy from that of the service it stands before. Pure.
#pragma once

#include <string>

#include "messages/agent/agent.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

// From which a sidecar without a port gets one. A bound below 1 turns that off.
struct port_range {
  int min = 0;
  int max = 0;
};

// `parent` has an id, a name and connect.sidecar_service. `port` is used where the sidecar names
// neither port nor socket; 0: `range` has none left. Without checks of its own it gets two: does it
// listen, is its service well. Fails with errc::bad_request.
messages::result<messages::ServiceDefinition> make_sidecar(
    const messages::ServiceDefinition& parent, int port, port_range range);

// Adds those two, unless it has checks.
void add_sidecar_checks(const messages::ServiceDefinition& parent,
                        messages::ServiceDefinition& sidecar);

// The sidecar as the agent keeps it: whole, so that nothing of it follows from its service any
// more. Its id says so; no other sidecar_service has one.
messages::ServiceDefinition whole_sidecar(const messages::NodeService& sidecar,
                                          const std::string& token);

// Whether make_sidecar() will use the port that it is given.
bool needs_sidecar_port(const messages::ServiceDefinition& parent);

}  // namespace troupe::actors
