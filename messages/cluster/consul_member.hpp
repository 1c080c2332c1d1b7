// Tells Consul's agents from troupe's in a gossip pool.
#pragma once

#include "messages/cluster/server_tags.hpp"

namespace troupe::messages {

// In the WAN pool, of a server with serve_consul_wan.
inline constexpr const char* serves_consul_tag = "consul_wan";

// The tag is VERSION:REVISION. troupe's has no revision, and no version before 1.22.7.
inline bool runs_consul(const Member& member) {
  const auto build = tag_of(member, "build");
  return !build.empty() && (!build.ends_with(':') || build < "1.22.7:");
}

}  // namespace troupe::messages
