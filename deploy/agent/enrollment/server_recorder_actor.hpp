// Keeps a file of server_addresses.hpp current.
#pragma once

#include <filesystem>
#include <string>

#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::agent {

struct server_recorder_settings {
  actors::gossip_member_actor pool;
  std::string datacenter;  // whose other servers are recorded
  std::filesystem::path file;
};

// Detached, for it waits for the disk. Ends with the pool.
void spawn_server_recorder(const actors::node_context& node, server_recorder_settings settings);

}  // namespace troupe::agent
