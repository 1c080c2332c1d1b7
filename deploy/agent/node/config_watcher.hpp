// auto_reload_config: requests a reload when a file of the configuration has changed.
//
// It polls. Unlike inotify, stat() needs no special cases for files that are renamed over, symlinks
// that are swapped, paths that do not exist yet, or network file systems.
#pragma once

#include <memory>

#include "actors/agent/interface.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// `last_read` is updated by the keeper at each attempt to reload. The watcher ends with the keeper.
void spawn_config_watcher(const actors::node_context& node, actors::node_actor keeper,
                          std::shared_ptr<const actors::latest<watched_files>> last_read);

}  // namespace troupe::agent
