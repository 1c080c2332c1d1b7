// Where a discovery chain sends traffic that matches no route. Pure.
#pragma once

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages {

// Sets the splits of the chain's default route, and `has_routes`.
void add_default_splits(const DiscoveryChain& chain, ProxyUpstream& out);

}  // namespace troupe::messages
