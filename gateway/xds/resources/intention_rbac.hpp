// Intentions as RBAC rules, with the decisions of messages/mesh/intention_rules. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "gateway/xds/resources/authorization.hpp"
#include "gateway/xds/resources/request_rules.hpp"

namespace troupe::gateway::xds {

// It allows whatever its source sends.
bool is_plain_allow(const m::Intention& intention);
// An empty `peer` stands for this cluster. Not even "*" matches a service of another.
bool has_source_in(const m::Intention& intention, const std::string& peer);
// How a SPIFFE ID may spell the name of a service.
std::set<std::string> spellings_in_certificates(const std::string& name);

// Where there are only connections, an intention about requests denies. `challenges` lists
// the requests that lack only a JWT, instead of those that are allowed.
enum class rbac_scope : std::uint8_t { connections, requests, challenges };

// Lists what is allowed under either default policy, so a certificate that is no service of this
// cluster or of one of the service's peers is always denied. `admitted` gets the callers that are
// allowed anything.
rbac_v3::RBAC intention_rbac(const m::ProxyConfig& config, protected_service service,
                             rbac_scope scope, m::AdmittedCallers* admitted = nullptr);

}  // namespace troupe::gateway::xds
