// The Aggregated Discovery Service: authorizes xDS streams and keeps them up to date.
#pragma once

#include <caf/actor.hpp>

#include "actors/agent/interface.hpp"
#include "actors/authorization/agent_tokens.hpp"
#include "actors/mesh/proxy_config/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/node_context.hpp"
#include "gateway/grpc/call.hpp"

namespace troupe::gateway::xds {

struct ads_settings {
  actors::proxy_configs_actor configs;
  actors::request_cache_actor cache;
  actors::local_registry_actor registry;
  std::shared_ptr<actors::agent_tokens> tokens;
};

// Adds its methods, which must be called on the context's thread. The actor responds to
// XdsStatusQuery.
caf::actor start(const actors::node_context& node, ads_settings settings,
                 grpc::method_table& methods);

}  // namespace troupe::gateway::xds
