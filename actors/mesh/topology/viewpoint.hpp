// For the rules of requests that show the decisions of intentions.
#pragma once

#include "actors/rpc/router/settling.hpp"

namespace troupe::actors {

// Without the default policy of the caller's agent, the server's own applies.
template <class Request, class Response>
struct completes_viewpoint {
  static early_response<Response> settle(Request& request, const router::settling& here) {
    if (!request.viewpoint().has_default_allow())
      request.mutable_viewpoint()->set_default_allow(here.intentions_allow_by_default);
    return std::nullopt;
  }
};

}  // namespace troupe::actors
