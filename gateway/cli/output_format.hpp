// The output of -format=json.
#pragma once

#include <string_view>

#include <boost/json.hpp>

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

// Indented as the API does it for ?pretty.
void show_json(const boost::json::value& what, const terminal& with);
// An answer of the API; as it came if it is no JSON.
void show_json(std::string_view answer, const terminal& with);

}  // namespace troupe::gateway::cli
