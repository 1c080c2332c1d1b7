// The Aggregated Discovery Service: authorizes xDS streams and keeps them up to date.
#pragma once

#include <string>

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>

#include "actors/agent/interface.hpp"
#include "actors/authorization/agent_tokens.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/mesh/proxy_config/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/io_thread.hpp"
#include "gateway/grpc/call.hpp"

namespace troupe::gateway::xds {

struct ads_needs {
  std::string datacenter;
  std::string node;
  bool is_server = false;  // it also serves proxies that only the catalog knows
  actors::proxy_configs_actor configs;
  actors::router_actor router;
  actors::request_cache_actor cache;
  actors::local_registry_actor registry;
  actors::access_rules access;  // null: everybody may do everything
  std::shared_ptr<actors::agent_tokens> tokens;
};

// Adds its methods, which must be called on `home`. The actor responds to XdsStatusQuery.
caf::actor spawn_ads(caf::actor_system& system, actors::io_thread& home, ads_needs needs,
                     grpc::method_table& methods);

}  // namespace troupe::gateway::xds
