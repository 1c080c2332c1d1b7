#include "deploy/agent/proxy/proxy_flags.hpp"

#include <fmt/format.h>

#include "actors/mesh/mesh_proxy/settings_core.hpp"
#include "gateway/cli/commands/envoy_gateway.hpp"
#include "gateway/cli/environment.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent {

namespace {

using actors::mesh_proxy::parse_socket_address;
using actors::mesh_proxy::socket_address;

messages::failure bad_proxy_flags(std::string why) {
  return {messages::errc::bad_request, std::move(why)};
}

messages::result<socket_address> address_flag(std::string_view flag, const std::string& value) {
  if (auto address = parse_socket_address(value))
    return *std::move(address);
  return bad_proxy_flags(fmt::format("-{} must be host:port with a port from 1 to 65535, not {}",
                                     flag, messages::go_quote(value)));
}

// NAME[.service|.query]:[HOST:]PORT
messages::result<messages::Upstream> upstream_flag(const std::string& value) {
  const auto colon = value.find(':');
  const auto where = colon == std::string::npos ? "" : value.substr(colon + 1);
  const auto bind =
      parse_socket_address(where.find(':') == std::string::npos ? ':' + where : where);
  const auto name = value.substr(0, colon);
  const auto dot = name.find('.');
  if (!bind || name.empty() || dot == 0)
    return bad_proxy_flags("Upstream value should be name:addr in " + messages::go_quote(value));
  const auto type = dot == std::string::npos ? "" : name.substr(dot + 1);
  if (!type.empty() && type != "service" && type != "query")
    return bad_proxy_flags("Upstream type must be blank, 'service', or 'query'. Got: " +
                           messages::go_quote(type));
  messages::Upstream made;
  made.set_destination_type(type == "query" ? "prepared_query" : "service");
  made.set_destination_name(name.substr(0, dot));
  made.set_local_bind_address(bind->host);
  made.set_local_bind_port(bind->port);
  return made;
}

messages::result<messages::NodeService> describe_proxy(const proxy_flags& given) {
  messages::NodeService made;
  made.set_kind("connect-proxy");
  made.set_service(given.service + "-proxy");
  made.set_id(made.service() + (given.register_id.empty() ? "" : "-" + given.register_id));
  auto& proxy = *made.mutable_proxy();
  proxy.set_destination_service_name(given.service);
  for (const auto& each : given.upstreams) {
    auto upstream = upstream_flag(each);
    if (!upstream)
      return upstream.error();
    *proxy.add_upstreams() = *std::move(upstream);
  }
  if (given.listen.empty())
    return made;
  if (given.service_address.empty())
    return bad_proxy_flags(
        "-service-addr must be specified with -listen so the proxy knows the backend service "
        "address.");
  const auto listen = address_flag("listen", given.listen);
  const auto local = address_flag("service-addr", given.service_address);
  if (!listen || !local)
    return listen ? local.error() : listen.error();
  made.set_address(listen->host);
  made.set_port(listen->port);
  proxy.set_local_service_address(local->host);
  proxy.set_local_service_port(local->port);
  return made;
}

messages::result<proxy_subject> subject_of(const proxy_flags& given) {
  using gateway::cli::from_environment;
  proxy_subject made;
  made.proxy_id = given.proxy_id;
  made.sidecar_for = given.sidecar_for;
  if (given.proxy_id.empty() && given.sidecar_for.empty() && given.service.empty()) {
    made.proxy_id = from_environment("CONNECT_PROXY_ID");
    made.sidecar_for = from_environment("CONNECT_SIDECAR_FOR");
  }
  if (!made.proxy_id.empty())
    made.sidecar_for.clear();
  if (!made.proxy_id.empty() || !made.sidecar_for.empty())
    return made;
  if (given.service.empty())
    return bad_proxy_flags(
        "-service or -proxy-id must be specified so that proxy can configure itself.");
  auto described = describe_proxy(given);
  if (!described)
    return described.error();
  made.described = *std::move(described);
  return made;
}

messages::result<void> plan_sidecar(const proxy_flags& given, proxy_plan& into) {
  if (!given.address.empty() || !given.wan_address.empty() || !given.bind_addresses.empty() ||
      given.deregister_after)
    return bad_proxy_flags(
        "-address, -wan-address, -bind-address and -deregister-after-critical need -gateway=mesh");
  auto subject = subject_of(given);
  if (!subject)
    return subject.error();
  into.subject = *std::move(subject);
  const bool is_described = into.subject.described.has_value();
  into.registers = given.registers;
  if (given.registers && (!is_described || given.listen.empty()))
    return bad_proxy_flags("-register may only be specified with -service and -listen");
  if (!is_described && (!given.service.empty() || !given.upstreams.empty() ||
                        !given.listen.empty() || !given.service_address.empty()))
    into.warnings.emplace_back(
        "-service, -upstream, -listen and -service-addr have no effect on a registered proxy");
  return {};
}

messages::result<void> plan_gateway(const proxy_flags& given,
                                    const gateway::cli::host_network& host, proxy_plan& into) {
  if (given.gateway != "mesh")
    return bad_proxy_flags("-gateway must be mesh; the other gateways need `connect envoy`");
  if (!given.sidecar_for.empty() || !given.upstreams.empty() || !given.listen.empty() ||
      !given.service_address.empty() || !given.register_id.empty())
    return bad_proxy_flags(
        "-sidecar-for, -upstream, -listen, -service-addr and -register-id cannot be used with "
        "-gateway");
  auto& id = into.subject.proxy_id;
  id = given.proxy_id.empty() ? gateway::cli::from_environment("CONNECT_PROXY_ID") : given.proxy_id;
  into.subject.gateway_name = given.service;
  if (!given.registers) {
    // Else it would listen elsewhere than the operator has said.
    if (!given.address.empty() || !given.wan_address.empty() || !given.bind_addresses.empty() ||
        given.deregister_after)
      return bad_proxy_flags(
          "-address, -wan-address, -bind-address and -deregister-after-critical need -register");
    return {};
  }
  gateway::cli::envoy_flags same;
  same.gateway = given.gateway;
  same.service = given.service;
  same.address = given.address;
  same.wan_address = given.wan_address;
  same.bind_addresses = given.bind_addresses;
  same.deregister_after = given.deregister_after.value_or(same.deregister_after);
  if (id.empty())
    id = same.gateway_name();
  auto service = gateway::cli::gateway_registration(same, id, host);
  if (!service)
    return service.error();
  // It gets no traffic until its check has passed, and a probe costs it next to nothing.
  service->at("Check").as_object()["Interval"] = "2s";
  into.gateway_registration = boost::json::serialize(*service);
  return {};
}

}  // namespace

void proxy_flags::declare(messages::go_flags& flags) {
  flags
      .add("sidecar-for", &sidecar_for,
           "ID of the local service instance whose registered sidecar to run.")
      .add("proxy-id", &proxy_id, "ID of the registered proxy to run.")
      .add("service", &service,
           "Name of the service to represent, without a registered proxy. With -gateway: the "
           "gateway's name; to register, mesh-gateway by default.")
      .add("upstream", &upstreams,
           "With -service: an upstream as name:port or name:host:port; name.query for a prepared "
           "query. Can be repeated.")
      .add("listen", &listen, "With -service: host:port of the public listener.")
      .add("service-addr", &service_address, "With -listen: host:port of the local service.")
      .add("register", &registers, "With -listen or -gateway: register the proxy while it runs.")
      .add("register-id", &register_id, "Suffix of the service ID that -register uses.")
      .add("gateway", &gateway, "Run as a gateway. The only kind is mesh.")
      .add("address", &address,
           "LAN address that a gateway registers, as IP, IP:port or a go-sockaddr template. "
           "Default: port 8443.")
      .add("wan-address", &wan_address,
           "WAN address that a gateway registers, in the form of -address.")
      .add("bind-address", &bind_addresses,
           "Address that a gateway listens on instead of the registered ones, as name=IP:port. Can "
           "be repeated.")
      .add("deregister-after-critical", &deregister_after,
           "How long a gateway's check may fail before it is deregistered. Default: 6h.")
      .add("transparent", &is_transparent,
           "Take the connections that redirect-traffic redirects in this network namespace, and "
           "serve exposed paths. The proxy's Mode must be transparent.")
      .add("log-level", &log_level, "Minimum log level: trace, debug, info, warn or error.")
      .add("log-json", &log_json, "Write the log as JSON.")
      .add("metrics-addr", &metrics_address, "host:port to serve /metrics and /ready on.")
      .add("access-log", &access_log, "Log each connection to stdout, stderr or this file.")
      .add("drain-timeout", &drain_timeout,
           "Time that open connections may continue after SIGTERM or SIGINT.")
      .add("pprof-addr", &pprof_address, "Accepted for compatibility; has no effect.")
      .add("pprof-timeout", &pprof_timeout, "Accepted for compatibility; has no effect.")
      .variable("CONNECT_SIDECAR_FOR", "Default for -sidecar-for.")
      .variable("CONNECT_PROXY_ID", "Default for -proxy-id.");
}

messages::result<proxy_plan> plan_proxy(const proxy_flags& given,
                                        const gateway::cli::host_network& host) {
  proxy_plan made;
  const auto planned =
      given.gateway.empty() ? plan_sidecar(given, made) : plan_gateway(given, host, made);
  if (!planned)
    return planned.error();
  if (given.drain_timeout.count() < 0)
    return bad_proxy_flags("-drain-timeout must not be negative");
  made.drain_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(given.drain_timeout);
  made.access_log = given.access_log;
  if (given.is_transparent && (!given.gateway.empty() || made.subject.described))
    return bad_proxy_flags(
        "-transparent needs a registered sidecar: use -sidecar-for or -proxy-id");
  made.subject.is_transparent = given.is_transparent;
  if (!given.metrics_address.empty()) {
    auto address = address_flag("metrics-addr", given.metrics_address);
    if (!address)
      return address.error();
    made.metrics_address = *std::move(address);
  }
  if (!given.pprof_address.empty())
    made.warnings.emplace_back("-pprof-addr has no effect: the proxy serves no profiles");
  return made;
}

}  // namespace troupe::agent
