// Envoy's bootstrap configuration for one proxy. Pure: the caller reads files and resolves names.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "messages/result.hpp"

namespace troupe::gateway::xds {

// An IP address and port, or a Unix socket.
struct bootstrap_address {
  std::string ip;
  std::uint16_t port = 0;
  std::string socket_path{};
};

struct bootstrap_agent_tls {
  std::string ca_pem;
  // The agent's certificate must have one of these DNS names or IP addresses. Empty: any name.
  std::vector<std::string> names;
  std::string cert_file{};
  std::string key_file{};
};

struct bootstrap_prometheus {
  std::string scrape_path = "/metrics";
  std::uint16_t backend_port = 0;  // 0: Envoy's admin API
  std::string ca_file;
  std::string ca_path;
  std::string ca_pem;  // the certificates in ca_path, which Envoy cannot read itself
  std::string cert_file;
  std::string key_file;
};

struct bootstrap_input {
  std::string proxy_id;
  std::string service;    // of a sidecar: its destination
  std::string node_name;  // only for a proxy that is not registered with the agent
  std::string datacenter;
  std::string token;
  bootstrap_address agent;
  std::optional<bootstrap_agent_tls> agent_tls;
  bootstrap_address admin;
  std::string admin_access_log_path;
  std::optional<bootstrap_address> ready;  // overrides envoy_ready_bind_addr
  bootstrap_prometheus prometheus;
  bool omit_deprecated_tags = false;
  boost::json::object config;       // Proxy.Config
  boost::json::object access_logs;  // Proxy.AccessLogs
  // The value of an environment variable, for the URLs of stats sinks.
  std::function<std::string(const std::string& name)> variable = [](const std::string&) {
    return std::string();
  };
};

// JSON. Fails with errc::bad_request and the name of the key that is wrong.
messages::result<std::string> make_bootstrap(const bootstrap_input& input);

}  // namespace troupe::gateway::xds
