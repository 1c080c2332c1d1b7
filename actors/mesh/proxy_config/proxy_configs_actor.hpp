// The shell around proxy_config_core: authorizes queries and carries out its watches.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "actors/agent/interface.hpp"
#include "actors/mesh/ca/interface.hpp"
#include "actors/mesh/proxy_config/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::proxy_config {

struct proxy_configs_settings {
  std::vector<std::string> dns_domains = {};
  std::string address = {};  // advertised
  m::Locality locality = {};
  bool merges_central_config = false;
  // Unset: the ACL default policy, which a client agent learns from its servers.
  std::optional<bool> default_allow;
  request_cache_actor cache;
  leaf_keeper_actor leaves;
  local_registry_actor registry;
};

proxy_configs_actor start(const node_context& node, proxy_configs_settings settings);

}  // namespace troupe::actors::proxy_config
