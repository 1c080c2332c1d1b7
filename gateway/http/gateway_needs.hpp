// The actors that a gateway sends requests to, beside its router.
#pragma once

#include <memory>

#include "actors/agent/interface.hpp"
#include "actors/cluster/interface.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/mesh/ca/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/rpc/results/service_list.hpp"
#include "actors/rpc/results/shared_answers.hpp"

namespace troupe::gateway {

struct gateway_needs {
  actors::local_registry_actor registry;
  actors::agent_self_actor self;
  actors::node_actor node;
  actors::request_cache_actor cache{};  // none: every read is asked anew
  actors::pool_operator_actor pools{};
  actors::event_actor events{};
  actors::leaf_keeper_actor leaves{};
  std::shared_ptr<actors::shared_answers>
      shared{};  // with the readers of its io_thread; null: there are none
  actors::state_restorer_actor restorer{};
  caf::actor proxies{};                                          // a proxy_configs_actor
  caf::actor xds{};                                              // responds to XdsStatusQuery
  std::shared_ptr<const actors::published_services> services{};  // null: the registry is asked
  caf::actor problems{};                                         // responds to LocalProblemsQuery
  caf::actor cluster_monitor{};
};

}  // namespace troupe::gateway
