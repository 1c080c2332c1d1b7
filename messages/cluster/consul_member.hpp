// Tells Consul's agents from troupe's in a gossip pool. For error messages only.
#pragma once

#include "messages/cluster/server_tags.hpp"

namespace troupe::messages {

// The tag is VERSION:REVISION. troupe's has no revision, and no version before 1.22.7.
inline bool runs_consul(const Member& member) {
  const auto build = tag_of(member, "build");
  return !build.empty() && (!build.ends_with(':') || build < "1.22.7:");
}

}  // namespace troupe::messages
