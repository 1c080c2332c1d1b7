#include "gateway/cli/commands/envoy_flags.hpp"

#include <map>
#include <optional>

#include "actors/system/text_file.hpp"
#include "gateway/cli/environment.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway::cli {

namespace {

void declare_proxy_flags(envoy_flags& to, messages::go_flags& flags) {
  flags.add("proxy-id", &to.proxy_id, "Service ID of the proxy.")
      .add("sidecar-for", &to.sidecar_for,
           "ID of the local service instance whose one registered sidecar this is.")
      .add("node-name", &to.node_name,
           "Node that has the proxy in the catalog, if it is not registered with this agent. "
           "Requires -proxy-id.")
      .add("bootstrap", &to.bootstrap,
           "Print the bootstrap configuration instead of running Envoy. It contains the ACL token.")
      .add("envoy-binary", &to.envoy_binary, "Path of Envoy. Default: envoy in PATH.")
      .add("envoy-version", &to.envoy_version, "Accepted for compatibility; has no effect.")
      .add("ignore-envoy-compatibility", &to.ignore_compatibility,
           "Run Envoy without checking its version.")
      .add("admin-bind", &to.admin_bind,
           "Address of Envoy's admin API, as host:port. It has no authentication: keep it private.")
      .add("admin-access-log-path", &to.admin_access_log_path,
           "File for the access log of Envoy's admin API. Overrides the proxy's AccessLogs for it.")
      .add("envoy-ready-bind-address", &to.ready_address,
           "IP address on which Envoy serves /ready.")
      .add("envoy-ready-bind-port", &to.ready_port, "Port on which Envoy serves /ready.")
      .add("no-central-config", &to.no_central_config,
           "Ignore the bootstrap keys in the proxy's Config, whether registered or central.")
      .add("enable-config-gen-logging", &to.logs_steps, "Log each step to standard error.")
      .variable("CONNECT_PROXY_ID", "Default for -proxy-id.")
      .variable("CONNECT_SIDECAR_FOR", "Default for -sidecar-for.");
  to.proxy_id = from_environment("CONNECT_PROXY_ID");
  to.sidecar_for = from_environment("CONNECT_SIDECAR_FOR");
}

void declare_grpc_flags(envoy_flags& to, messages::go_flags& flags) {
  flags
      .add("grpc-addr", &to.grpc_addr,
           "Address of the agent's gRPC listener: host:port, an http:// or https:// URL, or "
           "unix://path. Default: what the agent reports, or port 8502 without agent:read.")
      .add("grpc-ca-file", &to.grpc_ca_file,
           "CA certificate file for verifying the gRPC listener. It enables TLS for an address "
           "without a scheme and for a Unix socket. Default for https://: -ca-file.")
      .add(
          "grpc-ca-path", &to.grpc_ca_path,
          "Directory of CA certificates, used as -grpc-ca-file is. Default for https://: -ca-path.")
      .add("grpc-client-cert", &to.grpc_client_cert,
           "Certificate file that Envoy presents to the agent.")
      .add("grpc-client-key", &to.grpc_client_key, "Private key file for -grpc-client-cert.")
      .add("grpc-tls-server-name", &to.grpc_server_name,
           "Name that the agent's certificate must have. Default: -tls-server-name, or the host of "
           "the gRPC address.")
      .variable("CONSUL_GRPC_ADDR", "Default for -grpc-addr.")
      .variable("CONSUL_GRPC_CACERT", "Default for -grpc-ca-file.")
      .variable("CONSUL_GRPC_CAPATH", "Default for -grpc-ca-path.")
      .variable("CONSUL_GRPC_CLIENT_CERT", "Default for -grpc-client-cert.")
      .variable("CONSUL_GRPC_CLIENT_KEY", "Default for -grpc-client-key.");
  to.grpc_addr = from_environment("CONSUL_GRPC_ADDR");
  to.grpc_ca_file = from_environment("CONSUL_GRPC_CACERT");
  to.grpc_ca_path = from_environment("CONSUL_GRPC_CAPATH");
  to.grpc_client_cert = from_environment("CONSUL_GRPC_CLIENT_CERT");
  to.grpc_client_key = from_environment("CONSUL_GRPC_CLIENT_KEY");
}

void declare_gateway_flags(envoy_flags& to, messages::go_flags& flags) {
  flags.add("gateway", &to.gateway, "Run as a gateway: api, ingress, mesh or terminating.")
      .add("register", &to.registers, "Register the gateway with the agent first.")
      .add("service", &to.service, "Service name of the gateway. Default: its kind.")
      .add("address", &to.address,
           "LAN address to register, as IP, IP:port or a go-sockaddr template. An ingress gateway "
           "serves /ready on it. Default: port 8443.")
      .add("wan-address", &to.wan_address, "WAN address to register, in the form of -address.")
      .add("bind-address", &to.bind_addresses,
           "Address to listen on instead of the registered one, as name=IP:port. Can be repeated.")
      .add("deregister-after-critical", &to.deregister_after,
           "How long the gateway's check may fail before the gateway is deregistered.")
      .add("mesh-gateway", &to.mesh_gateway, "The same as -gateway=mesh.")
      .add("expose-servers", &to.expose_servers,
           "Not supported: servers do not federate through mesh gateways.");
}

void declare_metrics_flags(envoy_flags& to, messages::go_flags& flags) {
  flags
      .add("omit-deprecated-tags", &to.omit_deprecated_tags,
           "Omit the tags consul.service, consul.datacenter and the like, which repeat "
           "consul.destination.*.")
      .add("prometheus-scrape-path", &to.prometheus_scrape_path,
           "Path that envoy_prometheus_bind_addr serves.")
      .add("prometheus-backend-port", &to.prometheus_backend_port,
           "Port that envoy_prometheus_bind_addr forwards to, for merged metrics. Default: Envoy's "
           "admin API.")
      .add("prometheus-ca-file", &to.prometheus_ca_file,
           "CA certificate file for TLS on the metrics listeners.")
      .add("prometheus-ca-path", &to.prometheus_ca_path,
           "Directory of CA certificates for TLS on the metrics listeners.")
      .add("prometheus-cert-file", &to.prometheus_cert_file,
           "Certificate file for TLS on the metrics listeners.")
      .add("prometheus-key-file", &to.prometheus_key_file,
           "Private key file for -prometheus-cert-file.");
}

}  // namespace

void envoy_flags::declare(messages::go_flags& flags) {
  declare_proxy_flags(*this, flags);
  declare_grpc_flags(*this, flags);
  declare_gateway_flags(*this, flags);
  declare_metrics_flags(*this, flags);
}

std::string envoy_flags::conflict() const {
  constexpr std::int64_t highest_port = 65'535;
  if (!node_name.empty() && proxy_id.empty())
    return "'-node-name' requires '-proxy-id'";
  if (mesh_gateway && gateway != "mesh")
    return "The mesh-gateway flag is deprecated and cannot be used with the gateway flag";
  if (expose_servers && gateway == "mesh")
    return "'-expose-servers' is not supported: servers do not federate through mesh gateways. "
           "Join them directly, or use cluster peering.";
  if (expose_servers)
    return "'-expose-servers' can only be used for mesh gateways";
  if (!gateway.empty() && gateway != "api" && gateway != "ingress" && gateway != "mesh" &&
      gateway != "terminating")
    return "Gateway must be one of: api, terminating, mesh, or ingress";
  if (proxy_id.empty() && sidecar_for.empty() && gateway.empty())
    return "No proxy ID specified. One of -proxy-id, -sidecar-for, or -gateway is required";
  if (registers && !node_name.empty())
    return "'-register' cannot be used with '-node-name'";
  if (registers && gateway.empty())
    return "Auto-Registration can only be used for gateways";
  if (proxy_id.empty() && !sidecar_for.empty() && !gateway.empty())
    return "'-sidecar-for' cannot be used with '-gateway'";
  if (ready_address.empty() != (ready_port == 0))
    return "-envoy-ready-bind-address and -envoy-ready-bind-port must be given together";
  if (ready_port < 0 || ready_port > highest_port || prometheus_backend_port > highest_port)
    return "A port must be between 1 and 65535";
  if (grpc_client_cert.empty() != grpc_client_key.empty())
    return "-grpc-client-cert and -grpc-client-key must be given together";
  const bool lacks_ca = prometheus_ca_file.empty() && prometheus_ca_path.empty();
  if (lacks_ca != prometheus_cert_file.empty() || lacks_ca != prometheus_key_file.empty())
    return "TLS for metrics needs -prometheus-cert-file, -prometheus-key-file, and "
           "-prometheus-ca-file or -prometheus-ca-path";
  if (!prometheus_scrape_path.starts_with('/'))
    return "-prometheus-scrape-path must start with /";
  return {};
}

messages::result<api_options> read_api_options(const messages::go_flags& declared,
                                               const std::vector<std::string>& args) {
  std::map<std::string_view, std::optional<std::string>> values;
  bool ignored = false;
  messages::go_flags again;
  for (const auto& flag : declared.describe()) {
    if (flag.takes_value)
      again.add(std::string(flag.name), &values[flag.name], "");
    else
      again.add(std::string(flag.name), &ignored, "");
  }
  if (const auto parsed = again.parse(args); !parsed)
    return parsed.error();
  const auto option = [&values](std::string_view flag, const char* variable) {
    return values[flag].value_or(from_environment(variable));
  };
  api_options options{.address = option("http-addr", "CONSUL_HTTP_ADDR"),
                      .token = option("token", "CONSUL_HTTP_TOKEN"),
                      .ca_file = option("ca-file", "CONSUL_CACERT"),
                      .ca_path = option("ca-path", "CONSUL_CAPATH"),
                      .server_name = option("tls-server-name", "CONSUL_TLS_SERVER_NAME")};
  if (const auto file = option("token-file", "CONSUL_HTTP_TOKEN_FILE"); !file.empty()) {
    auto text = actors::read_text_file(file);
    if (!text)
      return with_detail(text.error(), "Error loading token file: " + text.error().detail);
    constexpr const char* blanks = " \t\r\n";
    text->erase(text->find_last_not_of(blanks) + 1);
    options.token = text->erase(0, text->find_first_not_of(blanks));
  }
  return options;
}

}  // namespace troupe::gateway::cli
