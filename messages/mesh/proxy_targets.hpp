// The names of targets, and those of a proxy's upstreams in an order that depends only on their
// names.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages {

// Envoy's cluster for an imported service.
inline std::string peer_cluster_name(const std::string& service, const std::string& peer,
                                     const std::string& trust_domain) {
  return service + ".default." + peer + ".external." + trust_domain;
}

struct upstream_target {
  int upstream = 0;  // its position
  const std::string* id = nullptr;
  const ProxyTarget* target = nullptr;
};

inline std::vector<upstream_target> targets_in_order(const ProxyConfig& config) {
  std::vector<upstream_target> all;
  for (int at = 0; at < config.upstreams_size(); ++at) {
    for (const auto& [id, target] : config.upstreams(at).targets())
      all.push_back({at, &id, &target});
  }
  std::ranges::sort(all, [](const upstream_target& one, const upstream_target& other) {
    return one.upstream != other.upstream ? one.upstream < other.upstream : *one.id < *other.id;
  });
  return all;
}

}  // namespace troupe::messages
