// Validates the claims of a JWT whose signature is verified, and maps them to an identity.
#pragma once

#include <cstdint>

#include "messages/acl/acl.pb.h"
#include "messages/auth/method_config.hpp"
#include "messages/hcl/value.hpp"

namespace troupe::messages::auth {

// `discovered_issuer`: from the OIDC discovery document; empty for other key sources.
result<AclIdentity> identity_from_claims(const hcl::value& claims, const jwt_config& config,
                                         const std::string& discovered_issuer, std::int64_t now_ns);

// Without validation, for claims that are not a JWT's.
result<AclIdentity> map_claims(const hcl::value& claims, const jwt_config& config);

}  // namespace troupe::messages::auth
