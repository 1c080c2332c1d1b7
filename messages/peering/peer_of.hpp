// Which peer's imports a read asks for.
#pragma once

#include <string>

namespace troupe::messages::peering {

// Empty: the local catalog. Servers up to 0.10.0 know only the fields outside of ReadOptions.
template <class Request>
const std::string& peer_of(const Request& request) {
  if constexpr (requires { request.selection().peer(); }) {
    if (!request.selection().peer().empty())
      return request.selection().peer();
  } else if constexpr (requires { request.service() + request.peer(); }) {
    if (!request.peer().empty())
      return request.peer();
  }
  return request.options().peer();
}

}  // namespace troupe::messages::peering
