// Routes a request to an actor that starts after the routers, and is in the system's registry.
#pragma once

#include <utility>

#include "actors/rpc/router/router_actor.hpp"

namespace troupe::actors::router {

template <class Request>
bool pass_to_registered(caf::atom_value name, Request& request, router_state& router) {
  if (const auto actor = router.system().registry().get<caf::actor>(name))
    router.delegate(actor, std::move(request));
  else
    router.fail({m::errc::not_sent, "the server is starting or stopping"});
  return true;
}

}  // namespace troupe::actors::router
