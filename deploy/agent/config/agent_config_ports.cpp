// Which ports an agent opens and assigns.
#include <cstdint>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "deploy/agent/config/agent_config_peering.hpp"
#include "deploy/agent/config/agent_config_steps.hpp"
#include "deploy/agent/config/setting_table.hpp"

namespace troupe::agent {

namespace {

void reset_port_range(const std::string& name, std::int32_t& min, std::int32_t& max,
                      std::vector<std::string>& warnings) {
  warnings.push_back(fmt::format(
      "{0}_min_port ({1}) and {0}_max_port ({2}) are not a range of ports; using the default", name,
      min, max));
  min = std::stoi(setting_named(name + "_min_port").rules.default_());
  max = std::stoi(setting_named(name + "_max_port").rules.default_());
}

void take_port_ranges(ports_block& ports, std::vector<std::string>& warnings) {
  if (auto& min = ports.expose_min_port, &max = ports.expose_max_port;
      min < 1 || min > max || max > UINT16_MAX)
    reset_port_range("ports.expose", min, max, warnings);
  if (auto& min = ports.sidecar_min_port, &max = ports.sidecar_max_port;
      min > UINT16_MAX || max > UINT16_MAX || (max > 0 && min > max)) {
    reset_port_range("ports.sidecar", min, max, warnings);
    warnings.back() += ". Set both to 0 to assign none";
  }
}

void take_tls_port(agent_config& to) {
  auto& port = to.ports.grpc_tls;
  const auto& settings = to.resolved_tls.grpc;
  if (port <= 0)
    return;
  const auto close = [&](const std::string& why) {
    port = -1;
    to.warnings.push_back("ports.grpc_tls: not listening: " + why);
  };
  if (!has_grpc_certificate(to)) {
    if (to.server && to.connect.enabled && to.peering.enabled)
      return;  // it serves peers
    port = -1;
    if (to.source.ports().has_grpc_tls())
      close("TLS needs cert_file and key_file");
  } else if (settings.wanted == actors::net::wanted_certificate::always &&
             !settings.names_ca_files()) {
    close("verify_incoming needs a CA: set ca_file or ca_path");
  } else if (const auto valid = actors::net::check_tls_parameters(settings); !valid) {
    close(valid.error().detail);
  }
}

}  // namespace

messages::result<void> take_ports(agent_config& to) {
  const auto& from = to.source;
  take_port_ranges(to.ports, to.warnings);
  // Port 0 disables a listener. A Unix socket needs no port.
  if (to.ports.http == 0 &&
      (from.addresses().http() + from.client_addr()).find("unix://") == std::string::npos)
    to.ports.http = -1;
  // Before Consul 1.14, a certificate made ports.grpc a TLS port. Its clients' tokens and keys must
  // not start to travel in the clear.
  const bool has_tls =
      !to.tls.grpc.cert_file.empty() || (to.enrollment.wanted && from.tls().grpc().use_auto_cert());
  if (has_tls && to.ports.grpc > 0 && !from.ports().has_grpc_tls()) {
    to.ports.grpc = -1;
    to.warnings.emplace_back(
        "ports.grpc: not listening: gRPC has a certificate, but this port does not use TLS. Set "
        "ports.grpc_tls to a port for TLS, or to -1 to serve plaintext only");
  }
  take_tls_port(to);
  for (auto* port : {&to.ports.dns, &to.ports.https, &to.ports.grpc, &to.ports.grpc_tls})
    *port = *port > 0 ? *port : -1;
  return {};
}

}  // namespace troupe::agent
