// connect redirect-traffic: the packet filter rules for a transparent proxy.
#include <array>

#include <fmt/format.h>
#include <pwd.h>

#include "actors/system/target_url.hpp"
#include "actors/system/text_file.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "gateway/cli/commands/packet_filter.hpp"
#include "gateway/cli/commands/proxy_lookup.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr int default_outbound_port = 15001;
constexpr std::uint32_t redirect_port_max = 65'535;

struct redirect_flags {
  std::string proxy_id;
  std::string node_name;
  std::string proxy_uid;
  std::string netns;
  std::string dns_ip;
  std::uint64_t dns_port = 0;
  std::uint64_t inbound_port = 0;
  std::uint64_t outbound_port = default_outbound_port;
  std::vector<std::string> inbound_ports;
  std::vector<std::string> outbound_ports;
  std::vector<std::string> outbound_networks;
  std::vector<std::string> users;

  void declare(messages::go_flags& flags) {
    flags
        .add("proxy-uid", &proxy_uid,
             "User that the proxy runs as; its traffic is not redirected. Required.")
        .add("proxy-id", &proxy_id,
             "Service ID of the proxy, whose registration supplies the ports.")
        .add("node-name", &node_name,
             "Node that has the proxy in the catalog, if it is not registered with this agent.")
        .add("proxy-inbound-port", &inbound_port, "Port of the proxy's public listener.")
        .add("proxy-outbound-port", &outbound_port, "Port of the proxy's outbound listener.")
        .add("exclude-inbound-port", &inbound_ports,
             "Inbound port, or range such as 8000:8099, that is not redirected. Can be repeated.")
        .add("exclude-outbound-port", &outbound_ports,
             "Outbound port or range that is not redirected. Can be repeated.")
        .add("exclude-outbound-cidr", &outbound_networks,
             "Destination address or network that is not redirected. Can be repeated.")
        .add("exclude-uid", &users,
             "Another user whose traffic is not redirected. Can be repeated.")
        .add("consul-dns-ip", &dns_ip, "Send DNS queries to this address.")
        .add("consul-dns-port", &dns_port,
             "Send the DNS queries for -consul-dns-ip, by default 127.0.0.1, to this port, and "
             "leave other queries alone.")
        .add("netns", &netns, "Path of the network namespace to change. Default: the current one.");
  }

  std::string conflict() const {
    if (proxy_uid.empty())
      return "-proxy-uid is required";
    if (proxy_id.empty() && inbound_port == 0)
      return "either -proxy-id or -proxy-inbound-port are required";
    if (!proxy_id.empty() && (inbound_port != 0 || outbound_port != default_outbound_port))
      return "-proxy-inbound-port or -proxy-outbound-port cannot be provided together with "
             "-proxy-id, whose registration has the ports";
    if (!node_name.empty() && proxy_id.empty())
      return "-node-name requires -proxy-id";
    if (inbound_port > redirect_port_max || outbound_port > redirect_port_max ||
        outbound_port == 0 || dns_port > redirect_port_max)
      return "A port must be between 1 and 65535";
    return {};
  }
};

std::optional<number_range> parse_users(const std::string& text) {
  if (const auto range = parse_number_range(text, 0xffff'fffe))
    return range;
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4'096> strings{};
  if (::getpwnam_r(text.c_str(), &entry, strings.data(), strings.size(), &found) != 0 ||
      found == nullptr)
    return std::nullopt;
  return number_range{found->pw_uid, found->pw_uid};
}

messages::result<redirect_plan> plan_from_flags(const redirect_flags& given) {
  std::string error;
  const auto add = [&error](const char* flag, const char* expected, const auto& texts, auto parse,
                            auto& to) {
    for (const auto& text : texts) {
      if (const auto parsed = parse(text))
        to.push_back(*parsed);
      else
        error = fmt::format("-{} {} is not {}", flag, messages::go_quote(text), expected);
    }
  };
  const auto parse_ports = [](const std::string& text) {
    return parse_number_range(text, redirect_port_max);
  };
  redirect_plan plan;
  plan.inbound_port = static_cast<int>(given.inbound_port);
  plan.outbound_port = static_cast<int>(given.outbound_port);
  plan.dns_port = static_cast<int>(given.dns_port);
  add("proxy-uid", "a user", std::array{given.proxy_uid}, parse_users, plan.users);
  add("exclude-uid", "a user", given.users, parse_users, plan.users);
  add("exclude-inbound-port", "a port or range", given.inbound_ports, parse_ports,
      plan.excluded_inbound_ports);
  add("exclude-outbound-port", "a port or range", given.outbound_ports, parse_ports,
      plan.excluded_outbound_ports);
  add("exclude-outbound-cidr", "an IP address or network", given.outbound_networks,
      messages::parse_ip_network, plan.excluded_networks);
  if (!given.dns_ip.empty() || given.dns_port != 0) {
    plan.dns_address =
        messages::parse_ip_network(given.dns_ip.empty() ? "127.0.0.1" : given.dns_ip);
    if (!plan.dns_address || given.dns_ip.find('/') != std::string::npos)
      error =
          fmt::format("-consul-dns-ip {} is not an IP address", messages::go_quote(given.dns_ip));
  }
  if (!error.empty())
    return messages::failure{messages::errc::bad_request, error};
  return plan;
}

void exclude_inbound(int port, redirect_plan& plan) {
  if (port > 0)
    plan.excluded_inbound_ports.push_back(
        {static_cast<std::uint32_t>(port), static_cast<std::uint32_t>(port)});
}

messages::result<void> exclude_exposed_checks(const api_client& client,
                                              const std::string& service_id, redirect_plan& plan) {
  const auto answer = client.quiet().expect<json_object>("GET", "/v1/agent/checks");
  if (!answer)
    return answer.error();
  const auto& checks = answer->value;
  for (const auto& each : checks) {
    const auto check = object_at(checks, each.key());
    if (text_at(check, "ServiceID") == service_id)
      exclude_inbound(port_at(check, "ExposedPort"), plan);
  }
  return {};
}

// The proxy's ports, and those of its listeners that are reached without mTLS.
messages::result<void> add_registration(const api_client& client, const redirect_flags& given,
                                        redirect_plan& plan) {
  using messages::errc;
  const auto service = find_proxy(client, given.proxy_id, given.node_name);
  if (!service)
    return service.error();
  const auto proxy = object_at(*service, "Proxy");
  const auto config = object_at(proxy, "Config");
  const int bind_port = port_at(config, "bind_port");
  plan.inbound_port = bind_port != 0 ? bind_port : port_at(*service, "Port");
  if (plan.inbound_port == 0)
    return messages::failure{errc::bad_request, "the proxy is registered without a port"};
  if (const int port = port_at(object_at(proxy, "TransparentProxy"), "OutboundListenerPort"))
    plan.outbound_port = port;
  for (const char* key :
       {"envoy_prometheus_bind_addr", "envoy_stats_bind_addr", "envoy_ready_bind_addr"}) {
    const auto address = text_at(config, key);
    const auto split = actors::split_host_port(address);
    if (split)
      exclude_inbound(actors::port_number(split->port), plan);
    else if (!address.empty())
      return messages::failure{errc::bad_request, fmt::format("{}: {}", key, split.error().detail)};
  }
  const auto expose = object_at(proxy, "Expose");
  for (const auto& path : objects_in(expose, "Paths"))
    exclude_inbound(port_at(path, "ListenerPort"), plan);
  if (bool_at(expose, "Checks") && given.node_name.empty())
    return exclude_exposed_checks(client, text_at(proxy, "DestinationServiceID"), plan);
  return {};
}

// Where one is unreadable, a running proxy loses its connection to the agent once, and reconnects.
std::string socket_tables() {
  std::string tables;
  for (const char* path : {"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"}) {
    if (const auto table = actors::read_file(path))
      tables += *table;
  }
  return tables;
}

int redirect_traffic(command_context& ctx) {
  redirect_flags given;
  given.declare(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (const auto why = given.conflict(); !why.empty())
    return ctx.fail(why);
  auto plan = plan_from_flags(given);
  messages::result<void> ready;
  if (!plan)
    ready = plan.error();
  else if (!given.proxy_id.empty())
    ready = add_registration(ctx.client, given, *plan);
  // After the requests: the agent is reached from the caller's namespace.
  if (ready && !given.netns.empty())
    ready = enter_network_namespace(given.netns);
  if (ready)
    plan->open_connections = connections_of(plan->users, socket_tables());
  const auto warning = ready ? apply_redirection(*plan) : ready.error();
  if (!warning)
    return failed_request(ctx, "Error setting up traffic redirection rules", warning.error());
  if (!warning->empty())
    ctx.err("Warning: " + *warning + "\n");
  ctx.out("Successfully applied traffic redirection rules\n");
  return 0;
}

}  // namespace

std::vector<command> redirect_commands() {
  return {
      {"connect redirect-traffic", "Redirect TCP traffic through a transparent proxy",
       syntax::strict("[options]"),
       "Installs packet filter rules that send all inbound and outbound TCP connections of a "
       "network namespace through its proxy. Run it in the application's own namespace, not the "
       "host's. It uses iptables, or nft if only that is in PATH, and needs CAP_NET_ADMIN. A "
       "second run replaces the rules of the first.",
       "$0 connect redirect-traffic -proxy-uid=1234 -proxy-id=web-sidecar-proxy "
       "-netns=/run/netns/web\n"
       "$0 connect redirect-traffic -proxy-uid=1234 -proxy-inbound-port=20000 "
       "-exclude-inbound-port=22",
       redirect_traffic}};
}

}  // namespace troupe::gateway::cli
