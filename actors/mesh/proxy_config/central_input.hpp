// The central configuration of a proxy whose record lacks it, read with the proxy's own token.
// Pure.
#pragma once

#include "actors/mesh/proxy_config/watch_source.hpp"
#include "messages/mesh/local_proxy.pb.h"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::proxy_config {

// While the entries are unknown, the record stays as in `previous`, so that no deny waits. Without
// one it fails, since the entries may hold a guard.
m::result<m::NodeService> with_central_config(const m::LocalProxy& proxy,
                                              const m::ProxyConfig* previous,
                                              watch_source& watches);

// The same for a proxy without a registration. It takes only the extensions and the protocol, so
// that its public listener is no way around a guard.
m::result<m::NodeService> with_central_guards(m::NodeService record, watch_source& watches);

}  // namespace troupe::actors::proxy_config
