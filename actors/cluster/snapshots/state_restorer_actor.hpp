// The actor `state_restorer` of every node: a saved state from a file into the servers. It checks
// the file whole, then proposes its rows like any other write, a piece at a time, so that others'
// writes go on in between. The servers gather them beside the state in use; the last proposal puts
// them in its place. Each may be sent again, so a leader that dies on the way only holds it up.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>

#include "actors/cluster/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::snapshots {

struct state_restorer_settings {
  std::filesystem::path data_dir = {};  // where a Consul snapshot is converted
  // Sends the file itself if the servers run Consul, and blocks meanwhile. Unset: they do not.
  std::function<std::optional<m::result<void>>(const m::RestoreArchive&)> upload = nullptr;
};

state_restorer_actor start_restorer(const node_context& node, state_restorer_settings settings);

}  // namespace troupe::actors::snapshots
