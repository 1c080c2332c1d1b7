// envoy_bootstrap_json_tpl: a Go template over strings, with the functions eq, ne and not.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::gateway::xds {

// An empty value is false.
using template_values = std::map<std::string, std::string, std::less<>>;

// Fails with errc::bad_request for an unknown field, even in a branch not taken.
messages::result<std::string> expand_bootstrap_template(std::string_view text,
                                                        const template_values& values);

}  // namespace troupe::gateway::xds
