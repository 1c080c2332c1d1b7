// What the pool of all datacenters says of them: which there are, how far away, with which servers,
// and which of this datacenter's servers it does not know yet. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/agent/agent.pb.h"
#include "messages/cluster/link.pb.h"
#include "messages/gossip/gossip.pb.h"

namespace troupe::actors::wan {

// What one look at both pools has found.
struct seen_pools {
  std::string datacenter;  // this node's
  std::string node;        // its name in the pool of its datacenter
  messages::Members wan;
  messages::Members lan;
  messages::PoolCoordinates coordinates;  // of the WAN pool
};

struct datacenter_servers {
  std::string name;
  std::vector<std::string> ids;  // of those that live, nearest first
  // The median of its servers' round-trip times; unset: not measured yet.
  std::optional<std::chrono::nanoseconds> distance;
};

struct federation {
  std::vector<datacenter_servers> datacenters;  // this one, then nearest first
  // A server of another datacenter for each feature level that some have; 0 before 0.12.0.
  std::map<unsigned, std::string> server_by_level = {};
  std::vector<std::string> unseen = {};  // known before this server's restart, and not since

  // Null: nobody has heard of it.
  const datacenter_servers* find(const std::string& name) const;
  // One of another datacenter that lacks this feature level; empty: none.
  std::string older_server(unsigned level) const;
};

federation read_federation(const seen_pools& seen);

// The servers of other datacenters, for the links.
messages::KnownServers distant_servers(const seen_pools& seen);

// Where servers of this datacenter that are not in the WAN pool listen for it: one that joins
// brings the others.
std::vector<std::string> missing_in_wan(const seen_pools& seen);

}  // namespace troupe::actors::wan
