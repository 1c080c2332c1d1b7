// Keeps a file of server_addresses.hpp current.
#pragma once

#include <filesystem>
#include <string>

#include <caf/actor_system.hpp>

#include "actors/gossip_member/interface.hpp"

namespace troupe::agent {

struct server_recorder_needs {
  actors::gossip_member_actor pool;
  std::string datacenter;  // whose servers are recorded
  std::string own_id;      // is left out
  std::filesystem::path file;
};

// Detached, for it waits for the disk. Ends with the pool.
void spawn_server_recorder(caf::actor_system& system, server_recorder_needs needs);

}  // namespace troupe::agent
