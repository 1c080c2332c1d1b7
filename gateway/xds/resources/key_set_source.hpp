// Where Envoy gets the keys of a JWT provider. Pure.
#pragma once

#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/jwt_authn.pb.h"

namespace troupe::gateway::xds {

namespace jwt_v3 = envoy::extensions::filters::http::jwt_authn::v3;

// Adds the cluster of a remote key set.
m::result<void> set_key_set_source(const m::JwtProvider& provider, jwt_v3::JwtProvider& into,
                                   resource_set& out);

}  // namespace troupe::gateway::xds
