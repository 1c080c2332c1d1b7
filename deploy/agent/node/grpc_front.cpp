// The gRPC listeners and the services behind them, on the thread of the proxy configurations.
#include <utility>

#include <caf/send.hpp>

#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "gateway/grpc/server.hpp"
#include "gateway/xds/ads/ads_actor.hpp"

namespace troupe::agent {

namespace {

struct grpc_port {
  std::string key;
  const std::vector<std::string>& addresses;
  std::int32_t& number;
  bool& is_default;
  actors::net::stream_maker make_stream;
};

messages::result<void> bind_port(gateway::grpc::server& server, const grpc_port& port) {
  // From here on a reload must keep the listener working.
  const bool is_optional = std::exchange(port.is_default, false);
  if (port.number <= 0 || port.addresses.empty()) {
    port.number = -1;
    return {};
  }
  const auto bound =
      server.listen(port.addresses, static_cast<std::uint16_t>(port.number), port.make_stream);
  if (bound)
    return {};
  if (!is_optional)
    return messages::failure{bound.error().code, port.key + ": " + bound.error().detail};
  actors::log::warn("agent: {}: not listening on the default port: {}", port.key,
                    bound.error().detail);
  port.number = -1;
  return {};
}

}  // namespace

// Before gossip advertises the ports. One that stays closed becomes -1 in `config`.
messages::result<void> node::parts::open_grpc() {
  const auto& sockets = config.unix_sockets;
  grpc = std::make_shared<gateway::grpc::server>(
      *threads.back(),
      gateway::grpc::keepalive_settings{config.grpc.keepalive_interval,
                                        config.grpc.keepalive_timeout},
      gateway::socket_file_rights{sockets.user, sockets.group, sockets.mode});
  // load_tls() has warned of a default port whose files are unusable.
  const bool awaits_enrollment = config.enrollment.wanted && config.tls.grpc.cert_file.empty();
  if (tls.grpc->load() == nullptr && !awaits_enrollment)
    config.ports.grpc_tls = -1;
  if (auto bound = bind_port(*grpc, {"ports.grpc", config.addresses.grpc, config.ports.grpc,
                                     config.grpc.port_is_default, actors::net::make_plain_stream});
      !bound)
    return bound;
  return bind_port(*grpc, {"ports.grpc_tls", config.addresses.grpc_tls, config.ports.grpc_tls,
                           config.grpc.tls_port_is_default, actors::net::accept_tls(tls.grpc)});
}

// After the configured services are registered, so that their proxies are found.
void node::parts::start_grpc() {
  gateway::grpc::method_table methods;
#if __has_include("gateway/xds/ads/ads_actor.cpp")  // remove this condition once ADS exists
  auto& home = *threads.back();
  xds = gateway::xds::spawn_ads(
      *system, home,
      {.datacenter = config.datacenter,
       .node = config.node_name,
       .is_server = config.server,
       .configs = caf::actor_cast<actors::proxy_configs_actor>(mesh->load()->configs),
       .router = routers.back(),
       .cache = cache,
       .registry = registry,
       .access = access,
       .tokens = tokens},
      methods);
#endif
  grpc->start(std::move(methods));
}

void node::parts::stop_grpc_listeners() {
  if (grpc)
    grpc->stop_listening();
}

// The calls end before the actors that serve them.
void node::parts::end_grpc() {
  grpc.reset();
  for (auto* actor : {&xds, &grpc_services}) {
    if (*actor)
      caf::anon_send_exit(std::exchange(*actor, nullptr), caf::exit_reason::user_shutdown);
  }
}

}  // namespace troupe::agent
