// The sidecars and mesh gateways that an agent runs itself. Each gets its configuration as `troupe
// connect proxy` does, with the token of its registration, but by message.
#pragma once

#include <caf/actor_system.hpp>

#include "actors/proxy_config/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/authorize.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::mesh_proxy {

using hosted_sidecars_actor = caf::typed_actor<
    // From the local registry.
    caf::reacts_to<m::LocalProxies>,
    // INTERNAL: failed requests are repeated.
    caf::reacts_to<m::ProxyConfigTick>>;

struct hosted_sidecars_needs {
  proxy_configs_actor configs;
  router_actor router;
  request_cache_actor cache;
  access_rules access;  // null: everybody may do everything
};

// `home` carries the sidecars' traffic, so it should have nothing else to do.
hosted_sidecars_actor spawn_hosted_sidecars(caf::actor_system& system, io_thread& home,
                                            hosted_sidecars_needs needs);

}  // namespace troupe::actors::mesh_proxy
