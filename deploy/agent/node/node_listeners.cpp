// Opens and closes a node's HTTP and DNS listeners.
#include <utility>

#include <caf/send.hpp>

#include "deploy/agent/node/node_parts.hpp"
#include "gateway/grpc/server.hpp"

namespace troupe::agent {

messages::result<void> api_listeners::start_http() {
  auto opened = http_front::open(host.context, config,
                                 {.threads = &host.threads,
                                  .routers = rpc.routers,
                                  .targets = {.registry = local.registry,
                                              .self = local.self,
                                              .node = local.keeper,
                                              .cache = rpc.cache,
                                              .pools = members.pools,
                                              .events = local.events,
                                              .leaves = local.leaves,
                                              .restorer = local.restorer,
                                              .proxies = local.mesh->load()->configs,
                                              .xds = xds,
                                              .services = local.services,
                                              .problems = local.problem_monitor,
                                              .cluster_monitor = local.cluster_monitor},
                                  .connections_per_client_max = local.connections_per_client_max,
                                  .tokens = security.tokens,
                                  .tls = security.tls.https,
                                  .shared = server.shared,
                                  .data_dir = data.directory->path(),
                                  .unread_response_bytes = host.plan.unread_response_bytes});
  if (!opened)
    return opened.error();
  http = std::move(*opened);
  local.watches->begin(http->own_api());
  if (local.jobs)
    local.jobs->begin(http->own_calls(security.tokens));
  return {};
}

messages::result<void> api_listeners::start_dns() {
  auto names = dns_front::open(host.context, config,
                               {&host.threads, rpc.routers, rpc.cache, security.tokens,
                                security.tls.dns, &local.resolvers, local.awaits_dns_token});
  if (!names)
    return names.error();
  dns = std::move(*names);
  messages::RegistryNotice opened;  // DNS is the last listener
  opened.set_listeners_opened(true);
  caf::anon_send(local.registry, std::move(opened));
  return {};
}

// Watches and jobs ask this node's own API.
void api_listeners::stop_listening() {
  actors::supervisor::expect_exits();
  if (local.watches)
    local.watches->end();
  if (local.jobs)
    local.jobs->end();
  if (http)
    http->stop_listening();
  if (grpc)
    grpc->stop_listening();
  local.resolvers.clear();
  dns.reset();
}

// The calls end before the actors that serve them.
void api_listeners::stop() {
  stop_listening();
  http.reset();
  grpc.reset();
  xds = nullptr;
}

}  // namespace troupe::agent
