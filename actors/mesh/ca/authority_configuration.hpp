// Another configuration of the certificate authority on its way: what becomes of it is found out
// from the state, then written if that is still so.
#pragma once

#include <caf/typed_response_promise.hpp>

#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/interface.hpp"

namespace troupe::actors::router {

class router_state;

void configure_authority(router_state& router, const state_reader_actor& reader,
                         m::CaConfigure request,
                         caf::typed_response_promise<m::CaConfigured> answer);

}  // namespace troupe::actors::router
