// The actors of a server's agreement, put together: what a node starts.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/cluster_view/key_watchers.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/raft_peer/raft_options.hpp"
#include "actors/raft_peer/snapshot_rules.hpp"
#include "actors/runtime/handoff_pool.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/limits.hpp"
#include "storage/data_dir/cluster_identity.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/log/raft_log.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::raft {

// What a server keeps on disk, open. Readers of the state use machine->state() for as long as they
// hold `machine`.
struct raft_storage {
  std::shared_ptr<storage::raft_log> log;
  std::shared_ptr<storage::state_machine> machine;
};

// Opens the log and then the state that belongs to it. Fails as these do; opening_report() of the
// machine tells whether the state had to be made anew.
messages::result<raft_storage> open_raft_storage(
    const storage::data_directory& directory, const storage::state_machine_options& options = {});

// Applies the entries up to the commit mark. start() does so too; call this to read the state
// before then.
messages::result<void> replay_committed(const raft_storage& opened);

// The threads of the write path: raft_peer, log_writer, state_machine, and the session keeper that
// locks pass first.
struct raft_threads : handoff_pool {
  explicit raft_threads(caf::actor_system& system) : handoff_pool(system, 4) {}
};

struct raft_settings {
  handoff_pool* threads = nullptr;  // outlives the actors
  raft_storage storage;
  std::filesystem::path data_dir;  // empty: its volume is not watched
  // `configuration`: the servers of the first start; what the state recorded since takes its place.
  raft_options options;
  std::function<void()> access_changed = {};             // policies, roles or tokens have changed
  std::function<void(m::RaftMessage&&)> send_to_server;  // see raft_peer_settings
  std::shared_ptr<const current_snapshot_rules> rules = make_current();
  storage::cluster_identity identity;  // this and the next: see raft_peer_settings
  std::function<void(const storage::cluster_identity&)> save_identity;
  std::function<void(const std::string& reason)> refetch;  // see state_checks
};

// Linked to each other: if one ends, all do.
struct raft_group {
  raft_servers_actor peer;
  log_writer_actor log_writer;
  state_machine_actor state_machine;
};

messages::result<raft_group> start(const node_context& node, raft_settings settings);

}  // namespace troupe::actors::raft
