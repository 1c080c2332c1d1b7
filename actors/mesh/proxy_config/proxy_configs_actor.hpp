// The shell around proxy_config_core: authorizes queries and carries out its watches.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <caf/actor_system.hpp>

#include "actors/agent/interface.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/mesh/ca/interface.hpp"
#include "actors/mesh/proxy_config/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::proxy_config {

struct proxy_configs_needs {
  std::string datacenter;
  std::string node;
  std::vector<std::string> dns_domains = {};
  std::string address = {};  // advertised
  m::Locality locality = {};
  bool merges_central_config = false;
  // Unset: the ACL default policy, which a client agent learns from its servers.
  std::optional<bool> default_allow;
  router_actor router;
  request_cache_actor cache;
  leaf_keeper_actor leaves;
  local_registry_actor registry;
  access_rules access;  // null: everybody may do everything
  std::uint64_t random_seed = 0;
};

proxy_configs_actor spawn_proxy_configs(caf::actor_system& system, io_thread& home,
                                        proxy_configs_needs needs);

}  // namespace troupe::actors::proxy_config
