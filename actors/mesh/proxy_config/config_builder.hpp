// Computes a proxy's configuration from its service record. Pure.
#pragma once

#include <string>
#include <vector>

#include "actors/mesh/proxy_config/watch_source.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::proxy_config {

struct agent_facts {
  std::string datacenter;
  std::string node;
  bool default_allow = false;                 // for a connection that no intention matches
  std::vector<std::string> dns_domains = {};  // for an ingress gateway's certificate
  std::string address = {};                   // advertised
  m::Locality locality = {};
  bool merges_central_config = false;
};

// The service whose certificate the proxy presents.
const std::string& identity_of(const m::NodeService& proxy);

// No configuration has been good enough for a starting proxy yet.
inline bool is_starting(const m::ProxyConfig* previous) {
  return previous == nullptr || !previous->awaited().empty();
}

// Without a version. An upstream whose inputs have not arrived stays as it is in `previous` (null:
// there is none), so that it neither loses its endpoints nor delays a new intention. Fails with
// errc::forbidden if the token may not act for the service, else with errc::unavailable.
m::result<m::ProxyConfig> build_config(const m::NodeService& proxy, const agent_facts& agent,
                                       const m::ProxyConfig* previous, watch_source& watches);

}  // namespace troupe::actors::proxy_config
