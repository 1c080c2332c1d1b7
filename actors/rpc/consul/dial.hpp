// Connects to the RPC port of a Consul server.
#pragma once

#include <functional>

#include "actors/rpc/transport/consul_peers.hpp"
#include "actors/rpc/transport/handshake.hpp"

namespace troupe::actors::consul {

using connection_type = link::consul_connection_type;

// As link::dial(). `uses_tls` describes plan.make_stream. A yamux connection is returned once the
// server has responded to a ping, and so has accepted this agent's certificate.
void dial(boost::asio::io_context& io, const link::dial_plan& plan, connection_type type,
          bool uses_tls, std::function<void(messages::result<link::connected>)> done);

}  // namespace troupe::actors::consul
