#include "gateway/cli/commands/grpc_listener.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "actors/net/pem_files.hpp"
#include "actors/system/name_lookup.hpp"
#include "gateway/cli/commands/proxy_lookup.hpp"
#include "gateway/cli/response_check.hpp"
#include "gateway/xds/bootstrap/bootstrap_config.hpp"
#include "messages/error_reason.hpp"
#include "messages/network/host_port.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

std::string http_host(const api_options& options) {
  const auto& address = options.address;
  if (address.empty() || address.starts_with("unix://"))
    return "127.0.0.1";
  const auto url = actors::parse_target_url(
      address.find("://") == std::string::npos ? "http://" + address : address);
  return url ? url->host : "127.0.0.1";
}

// Of the addresses that the agent listens on, the one on the host of its HTTP API, or else the
// first.
std::string listener_url(const std::vector<std::string>& bound, const std::string& host, int port,
                         const std::string& scheme) {
  constexpr std::string_view tcp = "tcp://";
  const auto serves_host = [&](const std::string& each) {
    const auto split =
        actors::split_host_port(each.starts_with(tcp) ? each.substr(tcp.size()) : "");
    return split && (split->host == host || split->host == "0.0.0.0" || split->host == "::");
  };
  if (bound.empty() || std::ranges::any_of(bound, serves_host))
    return scheme + messages::host_port(host, std::to_string(port));
  return bound.front().starts_with(tcp) ? scheme + bound.front().substr(tcp.size()) : bound.front();
}

struct grpc_choice {
  std::string url;
  std::optional<bool> uses_tls = std::nullopt;  // if the agent has said so
};

messages::result<grpc_choice> ask_for_listener(const api_client& client, const std::string& host,
                                               bool has_ca, std::vector<std::string>& warnings) {
  constexpr std::uint16_t usual_port = 8502;
  const auto answer = client.expect<json_object>("GET", "/v1/agent/self", {}, {}, {200, 403});
  if (!answer)
    return with_detail(answer.error(),
                       "Error asking the agent for its gRPC port: " + answer.error().detail);
  if (answer->status == 403) {
    const auto url = messages::host_port(host, usual_port);
    warnings.push_back(
        fmt::format("The token lacks agent:read, so the agent's gRPC address is "
                    "assumed to be {}. Set -grpc-addr or CONSUL_GRPC_ADDR.",
                    url));
    return grpc_choice{url};
  }
  constexpr std::string_view example = R"({"xDS": {"Ports": {"Plaintext": 0, "TLS": 0}},
    "DebugConfig": {"GRPCAddrs": [""], "GRPCTLSAddrs": [""]}})";
  if (const auto typed = parse_object(answer->body, example); !typed)
    return unreadable_response("GET", "/v1/agent/self", typed.error().detail);
  const auto& self = answer->value;
  const auto ports = object_at(object_at(self, "xDS"), "Ports");
  const auto config = object_at(self, "DebugConfig");
  const int plain = port_at(ports, "Plaintext");
  const int secure = port_at(ports, "TLS");
  const auto plain_bound = strings_in(config, "GRPCAddrs");
  const bool has_plain = plain > 0 || !plain_bound.empty();
  if (secure > 0 && (has_ca || !has_plain))
    return grpc_choice{listener_url(strings_in(config, "GRPCTLSAddrs"), host, secure, "https://"),
                       true};
  if (has_plain)
    return grpc_choice{listener_url(plain_bound, host, plain, "http://"), false};
  return messages::failure{
      messages::errc::failed,
      "The agent has no gRPC listener, which Envoy needs. Set ports.grpc, or ports.grpc_tls with a "
      "certificate, and restart the agent."};
}

// Agents' certificates have both, but not every CA issues both.
std::vector<std::string> names_of_host(const std::string& host) {
  if (host == "localhost" || host == "127.0.0.1")
    return {"localhost", "127.0.0.1"};
  if (host == "::1")
    return {"localhost", "::1"};
  return host.empty() ? std::vector<std::string>() : std::vector{host};
}

messages::result<xds::bootstrap_agent_tls> tls_to_agent(const envoy_flags& given,
                                                        const api_options& options,
                                                        const std::string& host) {
  const bool has_own_ca = !given.grpc_ca_file.empty() || !given.grpc_ca_path.empty();
  auto pem = has_own_ca ? read_authorities(given.grpc_ca_file, given.grpc_ca_path)
                        : read_authorities(options.ca_file, options.ca_path);
  if (!pem)
    return pem.error();
  if (pem->empty())
    return messages::failure{messages::errc::bad_request,
                             "The gRPC listener uses TLS, but there is no CA certificate to verify "
                             "it with. Set -grpc-ca-file or CONSUL_GRPC_CACERT."};
  auto name = given.grpc_server_name.empty() ? options.server_name : given.grpc_server_name;
  if (const auto split = actors::split_host_port(name))
    name = split->host;
  const auto absolute = [](const std::string& file) {
    std::error_code ignored;
    return file.empty() ? file : std::filesystem::absolute(file, ignored).string();
  };
  return xds::bootstrap_agent_tls{.ca_pem = *std::move(pem),
                                  .names = name.empty() ? names_of_host(host) : std::vector{name},
                                  .cert_file = absolute(given.grpc_client_cert),
                                  .key_file = absolute(given.grpc_client_key)};
}

}  // namespace

messages::result<xds::bootstrap_address> resolve_address(const std::string& text) {
  const auto split = actors::split_host_port(text);
  if (!split)
    return split.error();
  if (messages::is_ip(split->host) || split->host.empty())
    return xds::parse_bootstrap_address(text);
  const auto found = actors::look_up_name(split->host);
  if (found.error)
    return messages::failure{messages::errc::io,
                             fmt::format("lookup {}: {}", split->host, found.error.message())};
  const auto ipv4 = std::ranges::find_if(found.list, [](const auto& each) { return each.is_v4(); });
  return xds::parse_bootstrap_address(
      ipv4 != found.list.end()
          ? ipv4->to_string() + ':' + split->port
          : fmt::format("[{}]:{}", found.list.front().to_string(), split->port));
}

messages::result<std::string> read_authorities(const std::string& file, const std::string& path) {
  std::string pem;
  for (const auto* source : {&file, &path}) {
    if (source->empty())
      continue;
    const auto read_file = [&file]() -> messages::result<actors::net::certificate_list> {
      const auto text = actors::net::read_pem_file(file);
      return text ? actors::net::parse_certificates(*text) : text.error();
    };
    const auto list = source == &file ? read_file() : actors::net::read_certificate_directory(path);
    if (!list)
      return with_detail(list.error(), "Error loading CA certificates: " + list.error().detail);
    for (const auto& certificate : *list) {
      const auto text = messages::certificates::certificate_pem(certificate.get());
      if (!text)
        return text.error();
      pem += *text;
    }
  }
  return pem;
}

messages::result<grpc_target> find_grpc_listener(const api_client& client, const envoy_flags& given,
                                                 const api_options& options) {
  grpc_target target;
  const bool wants_tls =
      !given.grpc_ca_file.empty() || !given.grpc_ca_path.empty() || !given.grpc_client_cert.empty();
  const bool has_ca = wants_tls || !options.ca_file.empty() || !options.ca_path.empty();
  const auto choice = given.grpc_addr.empty()
                          ? ask_for_listener(client, http_host(options), has_ca, target.warnings)
                          : grpc_choice{given.grpc_addr};
  if (!choice)
    return choice.error();
  target.url = choice->url;
  const auto mark = target.url.find("://");
  const auto scheme = mark == std::string::npos ? "" : messages::folded(target.url.substr(0, mark));
  const auto rest = mark == std::string::npos ? target.url : target.url.substr(mark + 3);
  const auto invalid = [&target](const std::string& why) {
    return messages::failure{messages::errc::bad_request,
                             fmt::format("Invalid gRPC address {}: {}", target.url, why)};
  };
  std::string host;
  if (scheme == "unix" && !rest.empty()) {
    target.address.socket_path = rest;
  } else if (scheme.empty() || scheme == "http" || scheme == "https") {
    const auto authority = rest.substr(0, rest.find('/'));
    auto address = resolve_address(authority);
    if (!address)
      return invalid(address.error().detail);
    target.address = *std::move(address);
    host = actors::split_host_port(authority)->host;
  } else {
    return invalid("use host:port, http://host:port, https://host:port or unix://path");
  }
  if (choice->uses_tls.value_or(scheme == "https" || (scheme != "http" && wants_tls))) {
    auto tls = tls_to_agent(given, options, host);
    if (!tls)
      return tls.error();
    target.tls = *std::move(tls);
  } else if (wants_tls && given.grpc_addr.empty()) {
    return messages::failure{
        messages::errc::bad_request,
        fmt::format("TLS is configured for gRPC, but the agent listens only in plaintext. Set "
                    "ports.grpc_tls on the agent, or accept plaintext with -grpc-addr={}",
                    target.url)};
  } else if (wants_tls) {
    target.warnings.push_back(
        fmt::format("The gRPC TLS options have no effect: {} is plaintext.", target.url));
  }
  return target;
}

}  // namespace troupe::gateway::cli
