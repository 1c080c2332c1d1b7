// The actor `archive_keeper` of a server: makes the state of now into a file, and gives that out
// piece by piece to whoever saves it, here or through other nodes.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include <caf/actor_system.hpp>

#include "actors/cluster/interface.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/raft_peer/interface.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::snapshots {

struct archive_keeper_needs {
  std::shared_ptr<storage::state_machine> machine;
  std::filesystem::path folder;  // where the files are for that time
  raft_peer_actor raft_peer;     // says when the state is as new as the request
  const leadership* leads = nullptr;
  std::function<std::string()> new_id;
  std::function<std::int64_t()> unix_now_ns;
  std::string datacenter = {};
};

archive_keeper_actor spawn_archive_keeper(caf::actor_system& system, archive_keeper_needs needs);

}  // namespace troupe::actors::snapshots
