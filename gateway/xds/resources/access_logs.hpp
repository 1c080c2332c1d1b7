// Proxy.AccessLogs as Envoy's access loggers.
#pragma once

#include "messages/catalog/catalog.pb.h"
#include "messages/envoy/access_log.pb.h"
#include "messages/mesh/envoy_format.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::xds {

// For enabled logs. Fails for settings that Envoy would reject.
messages::result<envoy::config::accesslog::v3::AccessLog> make_access_log(
    const messages::AccessLogs& wanted,
    messages::format_origin origin = messages::format_origin::stored);

}  // namespace troupe::gateway::xds
