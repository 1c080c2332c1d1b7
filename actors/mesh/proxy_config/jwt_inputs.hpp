// The JWT providers that a proxy needs. Pure.
#pragma once

#include "actors/mesh/proxy_config/watch_source.hpp"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::proxy_config {

// Adds those that its intentions and terminated services name. One that is missing or
// cannot be read is left out, which denies. False: one is unknown.
bool add_jwt_providers(watch_source& watches, m::ProxyConfig& config);

}  // namespace troupe::actors::proxy_config
