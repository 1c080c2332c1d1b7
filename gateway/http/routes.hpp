// Which handler a path and method lead to. The routes themselves: each feature's routes.cpp.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/operation.hpp"

namespace troupe::gateway {

// The operations that share a pattern.
struct route {
  std::string_view pattern;
  std::vector<const operation*> methods;  // the first of each
  const route_traits* traits = &plain_route;

  const operation* find(http_method method) const;
  // "OPTIONS,GET,PUT"
  std::string allowed() const;
};

std::span<const route_table> route_tables();

// "GET"; empty for a method that no route has.
std::string_view name_of(http_method method);

// The longest pattern that fits, or none. Takes time in the path's first few parts only.
const route* find_route(std::string_view path);

// Those of the request's route; plain_route if it has none.
const route_traits& traits_of(const api_request& request);

// A path that lacks only its last slash to be a route ("/v1/kv").
bool lacks_slash(std::string_view path);

}  // namespace troupe::gateway
