// Resolves one upstream of a proxy to its targets and their endpoints. Pure.
#pragma once

#include <string>

#include "actors/proxy_config/watch_source.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::proxy_config {

struct upstream_origin {
  const std::string& datacenter;
  const std::string& node;
  const std::string& trust_domain;
};

// False: some input has neither arrived nor failed yet. A failure becomes a `problem` of `out`.
bool build_upstream(const m::Upstream& definition, const upstream_origin& origin,
                    watch_source& watches, m::ProxyUpstream& out);

}  // namespace troupe::actors::proxy_config
