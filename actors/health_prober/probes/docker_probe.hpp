// Has this machine's Docker daemon run a program in a container. Its exit code means what a
// script's does. The daemon offers no way to end what it runs: at the timeout it is left behind.
#pragma once

#include "actors/health_prober/probes/network_probe.hpp"

namespace troupe::actors {

class docker_probe : public network_probe {
 public:
  docker_probe(const messages::CheckDefinition& definition, probe_environment& environment);
};

}  // namespace troupe::actors
