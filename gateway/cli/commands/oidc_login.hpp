// `login -type=oidc`: sends the user's browser to the provider, and receives its redirect.
#pragma once

#include <string>

#include <boost/json/object.hpp>

#include "gateway/cli/command_context.hpp"

namespace troupe::gateway::cli {

// Returns the new token. `address` is HOST:PORT on loopback.
messages::result<boost::json::object> log_in_by_browser(const command_context& ctx,
                                                        const std::string& method,
                                                        const boost::json::object& meta,
                                                        const std::string& address);

}  // namespace troupe::gateway::cli
