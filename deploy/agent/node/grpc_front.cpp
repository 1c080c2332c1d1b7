// The gRPC listeners and the services behind them, on the thread of the proxy configurations.
#include <utility>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "deploy/agent/config/agent_config_peering.hpp"
#include "deploy/agent/node/dns_settings.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/own_addresses.hpp"
#include "gateway/dns/dns_actor.hpp"
#include "gateway/grpc/server.hpp"
#include "gateway/grpc/services/services.hpp"
#include "gateway/xds/ads/ads_actor.hpp"

namespace troupe::agent {

namespace {

struct grpc_port {
  std::string name;  // in `ports`
  const std::vector<std::string>& addresses;
  std::int32_t& number;
  actors::net::stream_maker make_stream;
  actors::net::socket_claim claim = nullptr;
};

void bind_port(gateway::grpc::server& server, const agent_config& config, const grpc_port& port) {
  if (port.number <= 0 || port.addresses.empty()) {
    port.number = -1;
    return;
  }
  const auto listen = [&](const std::vector<std::string>& addresses) {
    return server.listen(addresses, static_cast<std::uint16_t>(port.number), port.make_stream,
                         port.claim);
  };
  const auto bound = listen(port.addresses);
  if (bound)
    return add_ipv6_loopback(config, port.name,
                             [&](const std::string& at) { return listen({at}); });
  actors::log::warn("agent: ports.{}: not listening: {}", port.name, bound.error().detail);
  port.number = -1;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): it closes the socket
std::unique_ptr<actors::net::byte_stream> refuse_without_certificate(
    actors::net::connected_socket socket) {
  static actors::log_limit limit;
  if (limit.may_tell())
    actors::log::warn(
        "agent: ports.grpc_tls: closed a connection from {}: without cert_file and key_file this "
        "port serves only cluster peers",
        socket.peer.text());
  return nullptr;
}

// A resolver of its own, because the DNS port may be closed.
gateway::dns::spawned_dns spawn_grpc_dns(actors::node_context node, const agent_config& config,
                                         gateway::dns::dns_needs needs,
                                         std::shared_ptr<const actors::agent_tokens> tokens) {
  auto settings = dns_settings_of(config);
  if (!settings) {
    actors::log::warn("agent: DNS over gRPC is disabled: {}", settings.error().detail);
    return {};
  }
  if (config.acl.enabled)
    settings->tokens = std::move(tokens);
  node.access = nullptr;  // only the DNS listener reports problems of its token
  return gateway::dns::spawn_dns(node, *std::move(settings), std::move(needs));
}

}  // namespace

// Before gossip advertises the ports. One that stays closed becomes -1 in `config`.
void api_listeners::open_grpc() {
  const auto& sockets = config.unix_sockets;
  grpc = std::make_shared<gateway::grpc::server>(
      *host.threads.back(),
      gateway::grpc::keepalive_settings{config.performance.grpc_keepalive_interval,
                                        config.performance.grpc_keepalive_timeout},
      gateway::socket_file_rights{sockets.user, sockets.group, sockets.mode});
  // load_tls() has warned of a port whose files are unusable.
  if (security.tls.grpc->load() == nullptr && !config.resolved_tls.grpc.cert_file.empty())
    config.ports.grpc_tls = -1;
  if (!has_grpc_certificate(config))  // peers have no use for a socket file
    std::erase_if(config.addresses.grpc_tls,
                  [](const auto& at) { return at.starts_with("unix://"); });
  bind_port(*grpc, config,
            {"grpc", config.addresses.grpc, config.ports.grpc, actors::net::make_plain_stream});
  grpc_port secure{"grpc_tls", config.addresses.grpc_tls, config.ports.grpc_tls,
                   actors::net::accept_tls(security.tls.grpc)};
  if (config.server && config.peering.enabled) {
    server.peering_claim = std::make_shared<actors::net::socket_claim>();
    secure.claim = [slot = server.peering_claim](auto& socket, const auto& first) {
      return *slot && (*slot)(socket, first);
    };
    if (!has_grpc_certificate(config))
      secure.make_stream = refuse_without_certificate;
  }
  bind_port(*grpc, config, secure);
}

// After the configured services are registered, so that their proxies are found.
void api_listeners::start_grpc() {
  gateway::grpc::method_table methods;
  auto context = host.context.on(*host.threads.back());
  context.router = rpc.routers.back();
  xds = gateway::xds::start(
      context,
      {.configs = caf::actor_cast<actors::proxy_configs_actor>(local.mesh->load()->configs),
       .cache = rpc.cache,
       .registry = local.registry,
       .tokens = security.tokens},
      methods);
  if (config.server && (config.ports.grpc > 0 || grpc_tls_api_port(config) > 0)) {
    const auto resolver = spawn_grpc_dns(context, config, {rpc.cache}, security.tokens);
    local.resolvers.add(resolver);
    gateway::grpc::start(context,
                         {.connect_enabled = config.connect.enabled,
                          .acl_enabled = config.acl.enabled,
                          .acl_enforced = config.acl.enforce,
                          .allow_write_from = config.http_config.allow_write_http_from,
                          .dns = resolver.entry,
                          .dns_actor = caf::actor_cast<caf::actor>(resolver.handle)},
                         methods);
  }
  grpc->start(std::move(methods));
}

}  // namespace troupe::agent
