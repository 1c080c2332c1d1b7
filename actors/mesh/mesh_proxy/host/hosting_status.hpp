// What the hosted sidecars' actor shares with the agent's main thread.
#pragma once

#include <atomic>
#include <chrono>

namespace troupe::actors::mesh_proxy {

inline constexpr std::chrono::seconds hosted_drain_timeout{30};

struct hosting_status {
  std::atomic<bool> has_sidecars = false;
  std::atomic<bool> is_agent_stopping = false;
  std::atomic<bool> is_retiring = false;  // the node leaves for good, so all sidecars drain
  std::atomic<bool> has_drained = false;
};

}  // namespace troupe::actors::mesh_proxy
