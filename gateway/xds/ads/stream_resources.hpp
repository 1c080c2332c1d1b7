// What a stream is sent for a configuration, also if that cannot be followed. Pure.
#pragma once

#include <string>

#include "gateway/xds/ads/resource_store.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::gateway::xds {

struct stream_resources {
  resource_set resources;
  std::string problem;  // why the inbound listeners are missing
};

// If a protective setting cannot be enforced, the proxy is left with its outbound listeners.
stream_resources resources_for(const messages::ProxyConfig& config, const resource_store& previous);

// A gateway loses all its listeners.
void remove_inbound(resource_set& resources, bool is_gateway);

}  // namespace troupe::gateway::xds
