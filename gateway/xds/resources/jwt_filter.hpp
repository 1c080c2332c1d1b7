// The filter that verifies JWTs. Pure.
#pragma once

#include "gateway/xds/resources/key_set_source.hpp"
#include "messages/config_entry/jwt_references.hpp"

namespace troupe::gateway::xds {

// It denies nothing: it records what each provider has verified, for token_rule(). A provider that
// `config` lacks verifies nothing, with a warning.
jwt_v3::JwtAuthentication jwt_filter(const m::ProxyConfig& config,
                                     const m::config_entries::provider_names& names,
                                     resource_set& out);

}  // namespace troupe::gateway::xds
