// The registration of a gateway that `connect envoy -register` makes.
#pragma once

#include <boost/json.hpp>

#include "gateway/cli/commands/envoy_flags.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "gateway/xds/bootstrap/bootstrap.hpp"

namespace troupe::gateway::cli {

// "IP", "IP:port", ":port" or "", after templates are expanded. The port defaults to 8443.
messages::result<xds::bootstrap_address> parse_gateway_address(const std::string& text,
                                                               const host_network& host);

// The body for /v1/agent/service/register.
messages::result<boost::json::object> gateway_registration(const envoy_flags& given,
                                                           const std::string& id,
                                                           const host_network& host);

}  // namespace troupe::gateway::cli
