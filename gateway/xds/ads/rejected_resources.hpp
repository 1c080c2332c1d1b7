// Envoy acknowledges a secret or an ECDS resource that equals the last one without loading it, even
// if it has rejected that one. So they cannot simply be sent again. Pure.
#pragma once

#include <cstddef>

#include "gateway/xds/ads/resource_store.hpp"

namespace troupe::gateway::xds {

// It holds a user's script, keys or file name. The rejection of a batch could not be traced to it.
bool needs_own_response(resource_type type, const stored_resource& wanted);

// Envoy would load it again: a fallback comes in between, or its path can be respelled.
bool can_retry(resource_type type, const stored_resource& rejected);

// What to send in its place after `attempt` rejections. Null: nothing.
resource_ptr fallback_of(resource_type type, const stored_resource& rejected, std::size_t attempt);

// The same secret or RBAC filter, in other bytes than the original and the previous round. Any
// other resource stays as it is.
resource_ptr respelled(resource_type type, const resource_ptr& wanted, std::size_t round);

}  // namespace troupe::gateway::xds
