// The flags of `connect envoy`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/go_compat/go_flags.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// The HTTP API options that Envoy's own connection to the agent falls back on.
struct api_options {
  std::string address;
  std::string token;
  std::string ca_file;
  std::string ca_path;
  std::string server_name;
};

// `declared` has parsed `args` before.
messages::result<api_options> read_api_options(const messages::go_flags& declared,
                                               const std::vector<std::string>& args);

struct envoy_flags {
  std::string proxy_id;
  std::string sidecar_for;
  std::string node_name;
  std::string envoy_binary;
  std::string envoy_version;
  std::string admin_bind = "localhost:19000";
  std::string admin_access_log_path = "/dev/null";
  std::string ready_address;
  std::int64_t ready_port = 0;
  bool bootstrap = false;
  bool no_central_config = false;
  bool ignore_compatibility = false;
  bool logs_steps = false;

  std::string grpc_addr;
  std::string grpc_ca_file;
  std::string grpc_ca_path;
  std::string grpc_client_cert;
  std::string grpc_client_key;
  std::string grpc_server_name;

  std::string gateway;
  bool mesh_gateway = false;
  bool registers = false;
  bool expose_servers = false;
  std::string service;
  std::string address;
  std::string wan_address;
  std::vector<std::string> bind_addresses;
  std::string deregister_after = "6h";

  bool omit_deprecated_tags = false;
  std::uint64_t prometheus_backend_port = 0;
  std::string prometheus_scrape_path = "/metrics";
  std::string prometheus_ca_file;
  std::string prometheus_ca_path;
  std::string prometheus_cert_file;
  std::string prometheus_key_file;

  void declare(messages::go_flags& flags);
  // Why they cannot be used together; empty if they can.
  std::string conflict() const;

  std::string gateway_kind() const { return gateway + "-gateway"; }
  std::string gateway_name() const { return service.empty() ? gateway_kind() : service; }
};

}  // namespace troupe::gateway::cli
