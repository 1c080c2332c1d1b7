// Tells Consul's agents from troupe's in a gossip pool.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "messages/cluster/server_tags.hpp"

namespace troupe::messages {

// Of a server with serve_consul, in both pools.
inline constexpr const char* serves_consul_tag = "consul_wan";

// The tag is VERSION:REVISION. troupe's has no revision, and no version before 1.22.7.
inline bool runs_consul(const Member& member) {
  const auto build = tag_of(member, "build");
  return !build.empty() && (!build.ends_with(':') || build < "1.22.7:");
}

inline bool is_consul_client(const Member& member) {
  return tag_of(member, "role") == "node" && runs_consul(member);
}

inline bool serves_consul(const Member& member) {
  return (member.status() == Member::ALIVE || member.status() == Member::LEAVING) &&
         tag_of(member, "role") == "consul" && member.tags().contains(serves_consul_tag);
}

// Why the servers reject a Consul client, by node. Empty: one serves it. Absent: it is not known.
using consul_verdicts = std::map<std::string, std::string>;

// The leader writes it for a rejected client, whose own checks would keep their last status. It is
// not serfHealth, whose failure would end the node's sessions.
inline constexpr std::string_view rejection_check_id = "_agent_rejected";

}  // namespace troupe::messages
