// The settings of cluster peering.
#pragma once

#include <cstdint>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// Whether gRPC has a certificate, or gets one by enrolling.
inline bool has_grpc_certificate(const agent_config& config) {
  return !config.resolved_tls.grpc.cert_file.empty() ||
         (config.enrollment.wanted && config.resolved_tls.grpc_uses_enrolled);
}

// The port on which gRPC clients are served over TLS; -1: none. Without a certificate,
// ports.grpc_tls serves only peers.
inline std::int32_t grpc_tls_api_port(const agent_config& config) {
  return has_grpc_certificate(config) ? config.ports.grpc_tls : -1;
}

}  // namespace troupe::agent
