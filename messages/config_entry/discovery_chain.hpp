// Compiles a service's router, splitters and resolvers into its discovery chain. Pure.
#pragma once

#include <cstddef>
#include <string>

#include "messages/config_entry/chain_redirects.hpp"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::config_entries {

// Flattening multiplies nested splits, so a few small entries could make a chain of any size.
// The state machine refuses writes by these: changing one changes how old logs replay.
inline constexpr std::size_t splitter_depth_max = 32;
inline constexpr std::size_t flattened_splits_max = 10'000;
inline constexpr std::size_t flattened_bytes_max = std::size_t{4} << 20;

// Fails with errc::failed and Consul's text: a loop, a missing subset, mixed protocols.
result<DiscoveryChain> compile_chain(const DiscoveryChainQuery& query,
                                     const std::string& trust_domain, const find_entry& find);

// For many chains of one state, which share what `redirects` has resolved. Its datacenter counts.
result<DiscoveryChain> compile_chain(const DiscoveryChainQuery& query,
                                     const std::string& trust_domain, chain_redirects& redirects);

}  // namespace troupe::messages::config_entries
