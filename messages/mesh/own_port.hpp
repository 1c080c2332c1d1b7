// An upstream listener must not be where its proxy forwards inbound connections: the service's
// callers would reach the upstream, with the service's identity.
#pragma once

#include <string>

#include "messages/catalog/catalog.pb.h"

namespace troupe::messages {

// Why the upstream must have no listener; empty: it may. Host names are not resolved.
std::string own_port_refusal(const NodeService& sidecar, const Upstream& upstream);

}  // namespace troupe::messages
