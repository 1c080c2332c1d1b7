// A TLS handshake with a sidecar's public listener. It presents no client certificate, so the
// sidecar ends the connection and its application sees nothing.
#pragma once

#include <cstdint>
#include <string>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::gateway::cli {

enum class sidecar_fault : std::uint8_t { none, unreachable, no_tls, dates, roots, identity };

struct sidecar_trial {
  sidecar_fault fault = sidecar_fault::none;
  std::string detail{};
  bool is_envoy = false;  // it names the CAs that it accepts, which the built-in proxy does not
};

// Against the roots of `caller`, and the SNI and SPIFFE ID of `target`.
sidecar_trial try_sidecar(const std::string& host, int port, const messages::ProxyConfig& caller,
                          const messages::ProxyTarget& target);

// The same checks of the proxy's own leaf certificate.
sidecar_trial verify_own_leaf(const messages::ProxyConfig& config);

}  // namespace troupe::gateway::cli
