// One HTTP request a run, on a connection of its own; HTTP/2 if a server of https chooses it. 2xx
// passing, 429 warning, everything else critical. Follows redirects to the same host alone (see
// may_follow), keeps no cookies, reads a bounded part of the body.
#pragma once

#include "actors/health_prober/probes/network_probe.hpp"

namespace troupe::actors {

class http_probe : public network_probe {
 public:
  http_probe(const messages::CheckDefinition& definition, probe_environment& environment);
};

}  // namespace troupe::actors
