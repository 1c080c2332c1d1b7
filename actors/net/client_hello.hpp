// Looks at how an accepted connection starts, without consuming anything, so that one port can
// serve several protocols.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>

#include "actors/net/client_hello_core.hpp"
#include "actors/net/connected_socket.hpp"

namespace troupe::actors::net {

struct first_bytes {
  char first = 0;
  std::string server_name;  // in lower case, if it begins with a valid ClientHello that has one
};

// Feeds `hello` what has arrived since the last call. Unset: the client has left.
std::optional<hello_status> peek_client_hello(int descriptor, client_hello_reader& hello);

// Returns whether it has taken the socket.
using socket_claim = std::function<bool(connected_socket&, const first_bytes&)>;

// Calls `then` later, unless the client closes or stays silent until the timeout.
void peek_first_bytes(boost::asio::io_context& io, connected_socket socket,
                      std::chrono::seconds timeout,
                      std::function<void(connected_socket, const first_bytes&)> then);

}  // namespace troupe::actors::net
