// What the connections of one sidecar share. The sidecar writes it; it outlives them.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "actors/mesh/mesh_proxy/access_log.hpp"
#include "actors/mesh/mesh_proxy/audit_reporter.hpp"
#include "actors/mesh/mesh_proxy/balancer_core.hpp"
#include "actors/mesh/mesh_proxy/event_loop.hpp"
#include "actors/mesh/mesh_proxy/mesh_tls.hpp"
#include "actors/mesh/mesh_proxy/proxy_metrics.hpp"
#include "actors/mesh/mesh_proxy/settings_core.hpp"
#include "actors/mesh/mesh_proxy/sni_routes_core.hpp"
#include "actors/mesh/mesh_proxy/traffic_reporter.hpp"
#include "actors/telemetry/log_limit.hpp"

namespace troupe::actors::mesh_proxy {

class proxy_connection;
using connection_list = std::list<std::shared_ptr<proxy_connection>>;

// Of one upstream; its connections keep it.
struct upstream_state {
  upstream_state(const peer_metrics& of_peer, std::uint64_t seed)
      : metrics(of_peer), endpoints(seed) {}

  upstream_settings settings;
  peer_metrics metrics;
  balancer endpoints;
  std::size_t connections = 0;
  event_loop::time_point unreachable_until;  // a sidecar has reported that of its service
  log_limit attempt_lines;
  log_limit failure_lines;
};

struct gateway_state {
  explicit gateway_state(std::uint64_t seed) : endpoints(seed) {}

  sni_routes routes;
  balancer endpoints;             // of all routes
  std::set<std::size_t> dialing;  // hashes of the ClientHellos that have no response yet
  std::map<std::string, std::int64_t> connections;  // by target
  std::int64_t connections_max = 0;                 // to each target; zero: no limit
  log_limit attempt_lines;
  log_limit failure_lines;
};

struct proxy_state {
  proxy_state(std::shared_ptr<event_loop> shared, std::uint64_t seed)
      : loop(std::move(shared)), gateway(seed) {}

  // "proxy NAME:", which begins its log lines.
  std::string label() const { return "proxy " + name + ":"; }
  void log(log_level level, const std::string& text) const {
    loop->log(level, label() + ' ' + text);
  }
  // Of a source or a route.
  const peer_metrics& metrics_of(direction way, const std::string& peer) {
    constexpr std::size_t cached_at_most = 1'024;
    if (const auto found = cached_metrics.find(peer); found != cached_metrics.end())
      return found->second;
    if (cached_metrics.size() >= cached_at_most)
      cached_metrics.clear();
    return cached_metrics.emplace(peer, metrics->of_peer(way, peer)).first->second;
  }

  std::shared_ptr<event_loop> loop;
  std::string name;
  std::string service;

  proxy_settings settings;
  // Null while that direction is refused.
  std::shared_ptr<mesh_tls_context> server_tls;
  std::shared_ptr<mesh_tls_context> client_tls;
  google::protobuf::RepeatedPtrField<messages::Intention> intentions;
  bool default_allow = false;
  std::map<std::string, std::string> exported_to;               // peers' trust domains, by name
  std::set<std::pair<std::string, std::string>> imported_from;  // peers, with their trust domains
  event_loop::time_point unreachable_until;                     // the local service
  bool accepts_inbound = false;
  std::map<std::string, std::shared_ptr<upstream_state>> upstreams;  // by listener address
  gateway_state gateway;

  std::optional<proxy_metrics> metrics;
  std::map<std::string, peer_metrics> cached_metrics;
  std::unique_ptr<access_log> access;  // null if hosted
  std::shared_ptr<audit_reporter> audit;
  std::shared_ptr<traffic_reporter> traffic;
  log_limit handshake_lines;
  log_limit denial_lines;
  log_limit limit_lines;
  log_limit local_lines;

  // Each connection is in one of them, oldest first.
  connection_list handshaking;  // inbound and not admitted, or a gateway's without a route
  connection_list inbound;
  connection_list outbound;    // to upstreams, or through a gateway
  connection_list redirected;  // without a route yet, or passed through
  std::function<void()> on_connection_end;
};

}  // namespace troupe::actors::mesh_proxy
