// The peers to which a sidecar may have open connections.
#pragma once

#include <map>
#include <string>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages {

// Their names, by trust domain.
inline std::map<std::string, std::string> dialed_peers(const ProxyConfig& config) {
  std::map<std::string, std::string> all;
  for (const auto& upstream : config.upstreams()) {
    for (const auto& [id, target] : upstream.targets()) {
      if (!target.peer().roots().empty())
        all.emplace(target.peer().trust_domain(), target.peer().peer());
    }
  }
  for (const auto& each : config.former_peers())
    all.emplace(each.trust_domain(), each.peer());
  return all;
}

}  // namespace troupe::messages
