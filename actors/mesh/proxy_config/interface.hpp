// The actor that computes the configurations of proxies.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/mesh/local_proxy.pb.h"
#include "messages/mesh/proxy_update.pb.h"

namespace troupe::actors {

using proxy_configs_actor =
    caf::typed_actor<caf::replies_to<m::ProxyConfigQuery>::with<m::ProxyConfigs>,
                     caf::replies_to<m::ProxyUpdateQuery>::with<m::ProxyUpdate>,

                     // From the gateway: the client with this ticket is gone.
                     caf::reacts_to<m::CancelQuery>,
                     // From the local registry.
                     caf::reacts_to<m::LocalProxies>>;

}  // namespace troupe::actors
