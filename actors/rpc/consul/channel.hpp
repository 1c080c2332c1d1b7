// Serves a link's frames as a troupe server would, by calls to a Consul server.
#pragma once

#include <functional>
#include <memory>

#include "actors/rpc/consul/exchange.hpp"
#include "actors/rpc/transport/peer_link_actor.hpp"

namespace troupe::actors::consul {

// Called on a link's thread, unless the connection has failed for another reason.
using handshake_observer = std::function<void(bool is_accepted)>;

// `uses_tls` describes the streams of the links.
std::shared_ptr<const link::foreign_protocol> make_protocol(local_agent agent, bool uses_tls,
                                                            handshake_observer on_handshake);

}  // namespace troupe::actors::consul
