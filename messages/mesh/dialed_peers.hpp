// The peers to which a sidecar may have open connections.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages {

// Their names and trust domains.
inline std::set<std::pair<std::string, std::string>> dialed_peers(const ProxyConfig& config) {
  std::set<std::pair<std::string, std::string>> all;
  for (const auto& upstream : config.upstreams()) {
    for (const auto& [id, target] : upstream.targets()) {
      if (!target.peer().roots().empty())
        all.emplace(target.peer().peer(), target.peer().trust_domain());
    }
  }
  for (const auto& each : config.former_peers())
    all.emplace(each.peer(), each.trust_domain());
  return all;
}

}  // namespace troupe::messages
