// Pings an HTTP/2 server, on a connection of its own: passing if the ping comes back.
#pragma once

#include "actors/health_prober/probes/network_probe.hpp"

namespace troupe::actors {

class h2ping_probe : public network_probe {
 public:
  h2ping_probe(const messages::CheckDefinition& definition, probe_environment& environment);
};

}  // namespace troupe::actors
