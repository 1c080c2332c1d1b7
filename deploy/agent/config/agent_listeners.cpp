#include "deploy/agent/config/agent_listeners.hpp"

#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>
#include <sys/un.h>

#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/agent_config_peering.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

std::vector<planned_listener> planned_listeners(const agent_config& config) {
  std::vector<planned_listener> all;
  const auto add = [&](std::string_view name, const std::vector<std::string>& addresses,
                       std::int32_t port, bool is_open) {
    for (const auto& address : addresses) {
      if (port > 0 || (port == 0 && name == "http"))
        all.push_back({name, address, port, is_open});
    }
  };
  const auto& at = config.addresses;
  const auto& ports = config.ports;
  const bool enrolls = config.enrollment.wanted;
  add("serf_lan", {config.serf_lan}, ports.serf_lan, true);
  if (config.server) {
    add("serf_wan", {config.serf_wan}, ports.serf_wan, true);
    add("server", {config.bind_addr}, ports.server, true);
  }
  add("http", at.http, ports.http, true);
  add("https", at.https, ports.https, enrolls || !config.resolved_tls.https.cert_file.empty());
  add("grpc", at.grpc, ports.grpc, true);
  auto grpc_tls = at.grpc_tls;
  if (!has_grpc_certificate(config))  // peers have no use for a socket file
    std::erase_if(grpc_tls, [](const auto& address) {
      return address.starts_with(planned_listener::unix_prefix);
    });
  add("grpc_tls", grpc_tls, ports.grpc_tls, true);
  add("dns", at.dns, ports.dns, true);
  add("dns_tls", at.dns, ports.dns_tls, enrolls || !config.resolved_tls.dns.cert_file.empty());
  return all;
}

namespace {

enum class overlap : std::uint8_t { none, possible, certain };

overlap overlap_of(const planned_listener& a, const planned_listener& b) {
  if (a.is_unix() && a.address == b.address && a.name.starts_with("grpc") && b.is_open)
    return overlap::certain;
  if (a.port != b.port || a.port == 0 || a.is_unix() || b.is_unix())
    return overlap::none;
  if (a.is_ipv6() != b.is_ipv6()) {
    const auto& six = a.is_ipv6() ? a : b;
    return is_any_ip(six.address) && !six.name.starts_with("dns") ? overlap::possible
                                                                  : overlap::none;
  }
  if (a.address != b.address && !is_any_ip(a.address) && !is_any_ip(b.address))
    return overlap::none;
  return a.is_open && b.is_open ? overlap::certain : overlap::possible;
}

std::string conflict_text(const planned_listener& a, const planned_listener& b) {
  const auto shown = [](const planned_listener& one) {
    return fmt::format(
        "ports.{} ({})", one.name,
        one.is_unix() ? one.address : messages::host_port(one.address, std::to_string(one.port)));
  };
  return shown(a) + " conflicts with " + shown(b) + ": give each listener its own address or port";
}

std::vector<std::string> listener_conflicts(const agent_config& config, overlap wanted) {
  const auto all = planned_listeners(config);
  std::vector<std::string> found;
  for (auto a = all.begin(); a != all.end(); ++a) {
    for (auto b = all.begin(); b != a; ++b) {
      if (overlap_of(*a, *b) == wanted)
        found.push_back(conflict_text(*a, *b));
    }
  }
  return found;
}

std::string unix_socket_fault(const planned_listener& one, const std::string& mode) {
  constexpr auto path_bytes_max = sizeof(sockaddr_un::sun_path) - 1;
  const auto path_bytes = one.unix_path().size();
  if (one.name != "http" && !one.name.starts_with("grpc"))
    return fmt::format(
        "ports.{} cannot listen on the Unix socket {}: only addresses.http, grpc and grpc_tls "
        "can name one",
        one.name, one.address);
  if (path_bytes == 0 || path_bytes > path_bytes_max)
    return fmt::format("cannot listen on {}: the path must have 1 to {} bytes", one.address,
                       path_bytes_max);
  if (!RE2::FullMatch(mode, "0*[0-7]{0,4}"))
    return "unix_sockets.mode: invalid mode " + messages::go_quote(mode) +
           "; expected octal permissions such as \"0660\"";
  return {};
}

std::string grpc_port_fault(const agent_config& config, std::string_view name) {
  const auto all = planned_listeners(config);
  for (const auto& one : all) {
    if (one.name != name)
      continue;
    if (auto fault = one.is_unix() ? unix_socket_fault(one, config.unix_sockets.mode) : "";
        !fault.empty())
      return fault;
    for (const auto& other : all) {
      const auto found = &one == &other ? overlap::none : overlap_of(one, other);
      if (found == overlap::certain || (found == overlap::possible && other.name != name))
        return conflict_text(one, other);
    }
  }
  return {};
}

}  // namespace

void close_unusable_grpc_ports(agent_config& config) {
  std::pair first("grpc", &config.ports.grpc);
  std::pair second("grpc_tls", &config.ports.grpc_tls);
  // If the two conflict, the first gives way.
  if (!config.source.ports().has_grpc_tls() ||
      (config.source.ports().has_grpc() && !has_grpc_certificate(config)))
    std::swap(first, second);
  for (const auto& [name, port] : {first, second}) {
    const auto fault = *port > UINT16_MAX ? fmt::format("{} is not a valid port", *port)
                                          : grpc_port_fault(config, name);
    if (fault.empty())
      continue;
    config.warnings.push_back(fmt::format("ports.{}: not listening: {}", name, fault));
    *port = -1;
  }
}

messages::result<void> check_listeners(const agent_config& config) {
  auto faults = listener_conflicts(config, overlap::certain);
  for (const auto& one : planned_listeners(config)) {
    if (one.is_open && one.is_unix())
      faults.push_back(unix_socket_fault(one, config.unix_sockets.mode));
  }
  std::erase(faults, "");
  if (faults.empty())
    return {};
  return messages::failure{messages::errc::bad_request, faults.front()};
}

std::vector<std::string> listener_warnings(const agent_config& config) {
  return listener_conflicts(config, overlap::possible);
}

}  // namespace troupe::agent
