// Passing if a TCP connection (with TLS, if wanted) can be made. Sends and reads nothing more.
#pragma once

#include "actors/health_prober/probes/network_probe.hpp"

namespace troupe::actors {

class tcp_probe : public network_probe {
 public:
  tcp_probe(const messages::CheckDefinition& definition, probe_environment& environment);
};

}  // namespace troupe::actors
