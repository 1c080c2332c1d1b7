#include "gateway/cli/commands/envoy_gateway.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "actors/system/target_url.hpp"
#include "gateway/xds/bootstrap/bootstrap_config.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/host_port.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::uint16_t default_gateway_port = 8443;

boost::json::object service_address_json(const xds::bootstrap_address& address) {
  return {{"Address", address.ip}, {"Port", address.port}};
}

// The keys of Proxy.Config that say where the gateway listens.
messages::result<boost::json::object> gateway_bind_config(const envoy_flags& given,
                                                          const xds::bootstrap_address& lan,
                                                          const xds::bootstrap_address& wan,
                                                          const host_network& host) {
  using messages::errc;
  boost::json::object named;
  for (const auto& each : given.bind_addresses) {
    const auto equals = each.find('=');
    if (equals == std::string::npos)
      return messages::failure{errc::bad_request, "-bind-address must be name=IP:port: " + each};
    const auto address = parse_gateway_address(each.substr(equals + 1), host);
    if (!address)
      return address.error();
    named[each.substr(0, equals)] = service_address_json(*address);
  }
  if (!named.empty())
    return boost::json::object{{"envoy_gateway_no_default_bind", true},
                               {"envoy_gateway_bind_addresses", std::move(named)}};
  const auto local = host.addresses();
  const auto can_bind = [&local](const std::string& ip) {
    return std::ranges::find(local, ip) != local.end();
  };
  if (can_bind(lan.ip) && can_bind(wan.ip))
    return boost::json::object{{"envoy_gateway_no_default_bind", true},
                               {"envoy_gateway_bind_tagged_addresses", true}};
  if (!lan.ip.empty() && !can_bind(lan.ip))
    return messages::failure{
        errc::bad_request,
        fmt::format("The LAN address {} is not on an interface of this host. Choose another "
                    "-address, or name the addresses to listen on with -bind-address",
                    messages::go_quote(lan.ip))};
  return boost::json::object();
}

}  // namespace

messages::result<xds::bootstrap_address> parse_gateway_address(const std::string& text,
                                                               const host_network& host) {
  const auto invalid = [&text](const std::string& why) {
    return messages::failure{
        messages::errc::bad_request,
        fmt::format("Error parsing address {}: {}", messages::go_quote(text), why)};
  };
  const auto expanded = host.expand(text);
  if (!expanded)
    return invalid(expanded.error().detail);
  if (text.starts_with("{{") && (expanded->empty() || expanded->rfind(':') == 0))
    return invalid("the template matches no address of this host");
  if (text.empty() || messages::is_ip(*expanded))
    return xds::bootstrap_address{*expanded, default_gateway_port};
  const auto split = actors::split_host_port(*expanded);
  if (!split)
    return invalid("it is neither an IP address nor host:port");
  if (split->port.empty())
    return xds::bootstrap_address{split->host, default_gateway_port};
  // The host may be empty or, for a WAN address, a name.
  const auto port = xds::parse_bootstrap_address("0.0.0.0:" + split->port);
  if (!port)
    return invalid("its port is not a number up to 65535");
  return xds::bootstrap_address{split->host, port->port};
}

messages::result<boost::json::object> gateway_registration(const envoy_flags& given,
                                                           const std::string& id,
                                                           const host_network& host) {
  const auto lan = parse_gateway_address(given.address, host);
  if (!lan)
    return lan.error();
  const auto wan = parse_gateway_address(given.wan_address, host);
  if (!wan)
    return wan.error();
  auto config = gateway_bind_config(given, *lan, *wan, host);
  if (!config)
    return config;
  boost::json::object service{{"Kind", given.gateway_kind()},
                              {"ID", id},
                              {"Name", given.gateway_name()},
                              {"Address", lan->ip},
                              {"Port", lan->port}};
  boost::json::object tagged;
  if (!lan->ip.empty())
    tagged["lan"] = service_address_json(*lan);
  if (!wan->ip.empty())
    tagged["wan"] = service_address_json(*wan);
  service["TaggedAddresses"] = std::move(tagged);
  if (!config->empty())
    service["Proxy"].emplace_object()["Config"] = *std::move(config);
  // An API gateway listens only where its config entry says, so there is nothing to check.
  if (given.gateway != "api")
    service["Check"] = boost::json::object{
        {"Name", given.gateway_kind() + " listening"},
        {"TCP", messages::host_port(lan->ip.empty() ? "127.0.0.1" : lan->ip, lan->port)},
        {"Interval", "10s"},
        {"DeregisterCriticalServiceAfter", given.deregister_after}};
  return service;
}

}  // namespace troupe::gateway::cli
