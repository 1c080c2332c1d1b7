// `troupe help -format=routes`: the route tables as JSON.
#pragma once

#include <string>

namespace troupe::gateway {

std::string routes_as_json();

}  // namespace troupe::gateway
