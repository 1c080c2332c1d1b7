// This node's services and checks: takes registrations and reports, keeps them on disk, runs a
// prober for each check, and brings the catalog in line (anti-entropy). It never answers for other
// nodes and never runs a check itself.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/agent/interface.hpp"
#include "actors/agent/registry/anti_entropy_core.hpp"
#include "actors/agent/registry/check_rules.hpp"
#include "actors/agent/registry/port_claims.hpp"
#include "actors/agent/registry/sidecar.hpp"
#include "actors/authorization/agent_tokens.hpp"
#include "actors/health_prober/interface.hpp"
#include "actors/rpc/results/service_list.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/limits.hpp"
#include "messages/limits/registry.hpp"
#include "messages/mesh/local_proxy.pb.h"

namespace troupe::actors {

// What a prober starts from.
struct prober_order {
  m::CheckDefinition definition;  // permitted by check_rules: nothing left open
  std::string type;               // as the API shows it
  definition_origin origin = definition_origin::api;
  std::string status;  // as the registry holds it
  std::string output;
  local_registry_actor registry;  // is sent the CheckUpdates
  std::vector<m::RequestContext> alias_readers =
      {};  // for an alias of another node, tried in order
  // With Expose.Checks: the host:port of the proxy's listener, and `definition` aimed at it.
  std::string exposed_address = {};
  std::optional<m::CheckDefinition> rerouted = std::nullopt;
  // Of a check that the agent starts with: when to run it ahead of its schedule.
  std::optional<std::chrono::nanoseconds> early_run = std::nullopt;
};

struct local_registry_settings {
  m::Node node;          // this one: id, name, address, datacenter, tagged addresses, meta
  std::string data_dir;  // empty: nothing is kept over a restart
  std::chrono::nanoseconds check_update_interval = m::limits::no_timeout;
  anti_entropy_options anti_entropy;
  std::chrono::nanoseconds reap_interval = m::limits::check_reap_interval;
  bool own_thread = true;  // false: on CAF's pool, for tests in virtual time
  bool central_service_config = false;
  bool hosted_sidecars = true;
  bool hosted_sidecars_from_api = true;
  std::vector<port_claim> agent_listeners = {};
  // No probe runs before RegistryNotice.listeners_opened: its target may depend on this agent's
  // API.
  bool awaits_listeners = false;
  port_range sidecar_ports = {};
  port_range expose_ports = {};

  check_rules rules;
  // Called on the registry's thread. The registry ends the prober.
  std::function<health_prober_actor(const prober_order&)> start_prober;
  std::shared_ptr<agent_tokens> tokens = std::make_shared<agent_tokens>();
  std::shared_ptr<published_services> services = std::make_shared<published_services>();
  // Proxies and gateways whose merged record or caller changed, or that are gone. The first call
  // has all that were persisted or configured, also if there is none. Called on the registry's
  // thread; may be empty.
  std::function<void(m::LocalProxies)> on_proxies = {};
  local_address_test is_local_address = [](const std::string&) { return true; };
  std::function<bool()> is_leaving = [] { return false; };
  // Fails for a service that the present servers cannot store. May be empty.
  std::function<m::result<void>(const m::NodeService&)> check_storable = {};
};

local_registry_actor start_local_registry(const node_context& node,
                                          local_registry_settings settings);

}  // namespace troupe::actors
