// Looks at how an accepted connection starts, without consuming anything, so that one port can
// serve several protocols.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>

#include "actors/net/connected_socket.hpp"

namespace troupe::actors::net {

struct first_bytes {
  char first = 0;
  std::string server_name;  // the SNI, if the first TLS record is a ClientHello with one
};

// Unset: more bytes are needed. Pure.
std::optional<first_bytes> parse_first_bytes(std::string_view bytes);

// Returns whether it has taken the socket.
using socket_claim = std::function<bool(connected_socket&, const first_bytes&)>;

// Calls `then` later, unless the client closes or stays silent until the timeout.
void peek_first_bytes(boost::asio::io_context& io, connected_socket socket,
                      std::chrono::seconds timeout,
                      std::function<void(connected_socket, const first_bytes&)> then);

}  // namespace troupe::actors::net
