// The part of Go's text/template that envoy_bootstrap_json_tpl needs: {{ .Name }}, if, else if,
// else and end with eq, ne and not, comments, and the markers that trim white space.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::gateway::xds {

// An empty value is false.
using template_values = std::map<std::string, std::string, std::less<>>;

// Fails with errc::bad_request for any other action or an unknown name, even in a branch not taken.
messages::result<std::string> expand_bootstrap_template(std::string_view text,
                                                        const template_values& values);

}  // namespace troupe::gateway::xds
