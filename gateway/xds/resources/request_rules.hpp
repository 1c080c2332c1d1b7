// Which HTTP requests an intention allows, as RBAC permissions. Pure.
#pragma once

#include <string>

#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/rbac.pb.h"

namespace troupe::gateway::xds {

namespace rbac_v3 = envoy::config::rbac::v3;

// These fold constants away, since Envoy refuses an empty set.
rbac_v3::Permission constant_rule(bool value);
rbac_v3::Permission both_rules(rbac_v3::Permission first, rbac_v3::Permission second);
bool is_never(const rbac_v3::Permission& rule);

// The keys under which the JWT filter records the claims and the header of a token that this
// provider has verified. The header is the proof: it always has "alg", while no claim is required.
std::string claims_key(const std::string& provider);
std::string verified_key(const std::string& provider);
// A token that one of the providers has verified, with all claims that are asked of that provider.
rbac_v3::Permission token_rule(const m::JwtRequirement& wanted);
// None of the providers has verified a token.
rbac_v3::Permission no_token_rule(const m::JwtRequirement& wanted);

// The first permission whose HTTP part matches decides, else `default_allow`. A token that the
// intention or that permission requires is a condition of the allow.
rbac_v3::Permission allowed_requests(const m::Intention& intention, bool default_allow);
// The requests that it denies only because they lack a valid token.
rbac_v3::Permission challenged_requests(const m::Intention& intention, bool default_allow);

}  // namespace troupe::gateway::xds
