// The actor `state_restorer` of every node: a saved state from a file into the servers. It checks
// the file whole, then proposes its rows like any other write, a piece at a time, so that others'
// writes go on in between. The servers gather them beside the state in use; the last proposal puts
// them in its place. Each may be sent again, so a leader that dies on the way only holds it up.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>

#include <caf/actor_system.hpp>

#include "actors/cluster/interface.hpp"

namespace troupe::actors::snapshots {

struct state_restorer_needs {
  router_actor router;
  std::function<std::string()> new_id;
  std::function<std::int64_t()> unix_now_ns;
  std::filesystem::path data_dir = {};  // where a Consul snapshot is converted
  std::string datacenter = {};          // the agent's
  // Sends the file itself if the servers run Consul, and blocks meanwhile. Unset: they do not.
  std::function<std::optional<m::result<void>>(const m::RestoreArchive&)> upload = nullptr;
};

state_restorer_actor spawn_state_restorer(caf::actor_system& system, state_restorer_needs needs);

}  // namespace troupe::actors::snapshots
