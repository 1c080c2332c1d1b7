// The tags by which Envoy turns the mesh's resource names into Consul's metric labels.
#pragma once

#include <string>
#include <vector>

#include "gateway/xds/bootstrap/bootstrap.hpp"

namespace troupe::gateway::xds {

// `configured`: "name=value", or "name" for the value 1. They override the tags of the proxy
// itself.
boost::json::array stats_tags(const bootstrap_input& input,
                              const std::vector<std::string>& configured);

}  // namespace troupe::gateway::xds
