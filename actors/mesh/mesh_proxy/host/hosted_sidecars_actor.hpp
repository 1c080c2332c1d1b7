// The sidecars and mesh gateways that an agent hosts. Each gets its configuration as `troupe
// connect proxy` does, with the token of its registration, but by message.
#pragma once

#include <chrono>
#include <filesystem>

#include "actors/agent/interface.hpp"
#include "actors/mesh/mesh_proxy/host/hosting_status.hpp"
#include "actors/mesh/proxy_config/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::mesh_proxy {

using hosted_sidecars_actor = caf::typed_actor<
    // From the local registry.
    caf::reacts_to<m::LocalProxies>>;

struct hosted_sidecars_settings {
  proxy_configs_actor configs;
  request_cache_actor cache;
  local_registry_actor registry;
  std::filesystem::path data_dir;
  std::chrono::milliseconds orphan_timeout;
  hosting_status* status;  // outlives the actor
};

// The context's thread waits for the disk when the actor starts and ends.
hosted_sidecars_actor start(const node_context& node, hosted_sidecars_settings settings);

}  // namespace troupe::actors::mesh_proxy
