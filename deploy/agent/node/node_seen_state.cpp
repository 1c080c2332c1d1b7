// Connects a node to its seen_state. A client agent stores it, so that a restart does not let an
// outdated server undo a revocation.
#include <filesystem>
#include <memory>
#include <string>

#include "actors/rpc/transport/peer_link_actor.hpp"
#include "actors/runtime/failed_sync.hpp"
#include "actors/runtime/seen_state.hpp"
#include "actors/runtime/side_threads.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "storage/data_dir/checked_file.hpp"

namespace troupe::agent {

namespace {

// Empty: it is not stored.
std::filesystem::path seen_state_file(const agent_config& config) {
  if (config.server || config.data_dir.empty())
    return {};
  return std::filesystem::path(config.data_dir) / "seen-state";
}

struct stored_position {
  std::filesystem::path file;
  actors::state_position position;
  bool is_writing = false;  // then the other members belong to the worker
  bool has_failed = false;

  void write() {
    const auto done = actors::exit_if_sync_failed(
        storage::write_checked_file(file, {{"cluster_id", std::to_string(position.cluster_id)},
                                           {"generation", std::to_string(position.generation)},
                                           {"index", std::to_string(position.index)}}));
    if (!std::exchange(has_failed, !done) && !done)
      actors::log::warn("agent: cannot store {}: {}", file.string(), done.error().detail);
  }
};

}  // namespace

void node::parts::track_seen_state(actors::link::link_options& options) {
  auto& seen = actors::process_seen_state();
  options.seen = &seen;
  options.server = config.server ? &leads : nullptr;
  seen.reset(config.datacenter, options.server);
  seen_state_guard = {nullptr, [](void*) { actors::process_seen_state().reset({}, nullptr); }};
  const auto text = storage::read_if_present(seen_state_file(config));
  if (!text)
    actors::log::warn("agent: {}; an outdated server may go unnoticed", text.error().detail);
  else if (const auto stored = storage::parse_checked_file(*text))
    seen.restore({storage::number_field(*stored, "cluster_id"),
                  storage::number_field(*stored, "generation"),
                  storage::number_field(*stored, "index")});
}

// To be called on the first I/O thread.
std::function<void()> node::parts::seen_state_saver() const {
  const auto stored = std::make_shared<stored_position>();
  stored->file = seen_state_file(config);
  if (stored->file.empty())
    return {};
  return [stored, datacenter = config.datacenter] {
    const auto position = actors::process_seen_state().of(datacenter).position;
    if (stored->is_writing || (position == stored->position && !stored->has_failed))
      return;
    stored->position = position;
    stored->is_writing = true;
    actors::run_disk_work([stored] { stored->write(); }, [stored] { stored->is_writing = false; });
  };
}

}  // namespace troupe::agent
