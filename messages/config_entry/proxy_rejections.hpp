// What the Envoy of an API gateway rejects, as the output of a check on its instance. A check needs
// only the gateway's token, goes with the instance, and is known to servers of any version.
#pragma once

#include <string>
#include <string_view>

#include "messages/config_entry/kinds/api_gateway.pb.h"
#include "messages/mesh/xds_status.pb.h"

namespace troupe::messages::config_entries {

// A line "TYPE NAME: MESSAGE" for each rejection.
std::string describe_rejections(const XdsStreamStatus& stream);
// The first of these lines that may concern the listener; empty: none does.
std::string_view rejection_for(const ApiGatewayListener& listener, std::string_view lines);

}  // namespace troupe::messages::config_entries
