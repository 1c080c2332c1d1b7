// What the hosted sidecars' actor shares with the agent's main thread.
#pragma once

#include <atomic>

namespace troupe::actors::mesh_proxy {

struct hosting_status {
  std::atomic<bool> has_sidecars = false;
  std::atomic<bool> is_agent_stopping = false;
};

}  // namespace troupe::actors::mesh_proxy
