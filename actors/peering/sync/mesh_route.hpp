// Where a mesh gateway sends a peer's connections to an exported service.
#pragma once

#include <set>
#include <string>

#include "actors/peering/sync/mesh_index.hpp"

namespace troupe::actors::peering {

struct mesh_route {
  bool is_in_mesh = false;
  bool is_healthy = false;  // a target has a healthy instance
  std::string protocol;
  std::set<std::string> targets;  // local services
  // What the above depends on, besides config entries.
  std::set<mesh_group> groups;
  std::set<std::string> plain_services;  // folded; a terminating gateway's wildcard may cover them
};

mesh_route find_mesh_route(const storage::transaction& txn, const mesh_index& mesh,
                           const std::string& service, const std::string& datacenter);

}  // namespace troupe::actors::peering
