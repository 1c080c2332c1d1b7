// Asks a gRPC server for its health (grpc.health.v1, method Check), on a connection of its own.
// SERVING is passing, everything else critical. Speaks HTTP/2 by libnghttp2: the gRPC library would
// cost every agent ten megabytes.
#pragma once

#include "actors/health_prober/probes/network_probe.hpp"

namespace troupe::actors {

class grpc_probe : public network_probe {
 public:
  grpc_probe(const messages::CheckDefinition& definition, probe_environment& environment);
};

}  // namespace troupe::actors
