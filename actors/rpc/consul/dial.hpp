// Connects to the RPC port of a Consul server.
#pragma once

#include <functional>

#include "actors/rpc/transport/handshake.hpp"

namespace troupe::actors::consul {

// A connection's first byte. With TLS, another one follows inside, except for auto_encrypt.
enum class connection_type : char { tls = 3, yamux = 4, snapshot = 5, auto_encrypt = 7 };

// As link::dial(). `uses_tls` describes plan.make_stream. A yamux connection is returned once the
// server has responded to a ping, and so has accepted this agent's certificate.
void dial(boost::asio::io_context& io, const link::dial_plan& plan, connection_type type,
          bool uses_tls, std::function<void(messages::result<link::connected>)> done);

}  // namespace troupe::actors::consul
