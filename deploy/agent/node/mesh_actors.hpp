// The agent's part of the service mesh: proxy configurations and hosted sidecars.
#pragma once

#include <functional>
#include <memory>

#include <caf/actor.hpp>

#include "actors/mesh/mesh_proxy/host/hosting_status.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/latest.hpp"

namespace troupe::messages {
// NOLINTBEGIN(readability-identifier-naming): Protobuf's names
class LocalProxies;
// NOLINTEND(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::agent {

// The registry's thread reads them, and it starts before they do.
struct mesh_actors {
  caf::actor configs;
  caf::actor hosted;  // null: this agent hosts no sidecars
};
using shared_mesh_actors = std::shared_ptr<actors::latest<mesh_actors>>;

// Passes what the registry reports on to both.
std::function<void(messages::LocalProxies)> proxy_reporter(shared_mesh_actors mesh);

}  // namespace troupe::agent
