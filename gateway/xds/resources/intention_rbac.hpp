// Intentions as RBAC rules, with the decisions of messages/mesh/intention_rules. Pure.
#pragma once

#include <cstdint>

#include "gateway/xds/resources/request_rules.hpp"

namespace troupe::gateway::xds {

// Where there are only connections, an intention about requests denies.
enum class rbac_scope : std::uint8_t { connections, requests };

// Lists what is allowed under either default policy, so a certificate that is no service of this
// trust domain is always denied. `intentions` has the highest precedence first.
rbac_v3::RBAC intention_rbac(const m::ProxyConfig& config,
                             const google::protobuf::RepeatedPtrField<m::Intention>& intentions,
                             rbac_scope scope);

}  // namespace troupe::gateway::xds
