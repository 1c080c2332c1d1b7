// Sends an empty datagram. Passing if something answers or nothing says no within the timeout;
// critical if the port is refused: that is all one can know of a protocol one does not speak.
#pragma once

#include "actors/health_prober/probes/network_probe.hpp"

namespace troupe::actors {

class udp_probe : public network_probe {
 public:
  udp_probe(const messages::CheckDefinition& definition, probe_environment& environment);
};

}  // namespace troupe::actors
