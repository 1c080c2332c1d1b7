// The sidecars and mesh gateways that an agent hosts. Each gets its configuration as `troupe
// connect proxy` does, with the token of its registration, but by message.
#pragma once

#include <chrono>
#include <filesystem>

#include <caf/actor_system.hpp>

#include "actors/agent/interface.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/mesh/mesh_proxy/host/hosting_status.hpp"
#include "actors/mesh/proxy_config/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::mesh_proxy {

using hosted_sidecars_actor = caf::typed_actor<
    // From the local registry.
    caf::reacts_to<m::LocalProxies>,
    // INTERNAL: its timer.
    caf::reacts_to<m::ProxyConfigTick>>;

struct hosted_sidecars_needs {
  proxy_configs_actor configs;
  router_actor router;
  request_cache_actor cache;
  access_rules access;  // null: everybody may do everything
  local_registry_actor registry;
  std::filesystem::path data_dir;
  std::chrono::milliseconds orphan_timeout;
  hosting_status* status;  // outlives the actor
};

// `home` waits for the disk when the actor starts and ends.
hosted_sidecars_actor spawn_hosted_sidecars(caf::actor_system& system, io_thread& home,
                                            hosted_sidecars_needs needs);

}  // namespace troupe::actors::mesh_proxy
