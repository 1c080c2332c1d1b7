// Parses a response and checks its types, so that json_text's accessors meet no wrong one.
// As in Go, fields may be unknown, absent or null. Errors name a place, and never quote a value.
#pragma once

#include <string_view>

#include <boost/json.hpp>

#include "messages/result.hpp"

namespace troupe::gateway::cli {

messages::result<boost::json::value> parse_json(std::string_view text);

// Checks the body of a 200 against the route's schema in the embedded OpenAPI description.
// Null for a route that responds without a body.
messages::result<boost::json::value> parse_response(std::string_view method,
                                                    std::string_view target, std::string_view body);

// For what that description lacks. `example` has the fields that the caller reads, and "*" stands
// for any name: {"items": [{"port": 0, "labels": {"*": ""}}]}.
messages::result<boost::json::object> parse_object(std::string_view text,
                                                   std::string_view example = "{}");

}  // namespace troupe::gateway::cli
