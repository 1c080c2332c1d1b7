// What the resolvers of services come to for whoever wants to reach one: redirects are followed,
// subsets and failover named. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::config_entries {

using find_resolver = std::function<std::optional<ServiceResolver>(const std::string& service)>;

// Fails with errc::failed in Consul's words: a redirect that leads in a circle, a subset that there
// is not.
result<DiscoveryChain> compile_chain(const DiscoveryChainQuery& query,
                                     const std::string& trust_domain, const find_resolver& find);

}  // namespace troupe::messages::config_entries
