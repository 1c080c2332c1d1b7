#include "actors/rpc/consul/dial.hpp"

#include <string>
#include <utility>

#include <sys/socket.h>

#include "actors/rpc/consul/wire/rpc_session.hpp"

namespace troupe::actors::consul {

void dial(boost::asio::io_context& io, const link::dial_plan& plan, connection_type type,
          bool uses_tls, std::function<void(messages::result<link::connected>)> done) {
  const bool enrolls = type == connection_type::auto_encrypt;
  auto opening = plan;
  if (uses_tls)
    opening.make_stream = [make = plan.make_stream, first = enrolls ? type : connection_type::tls](
                              net::connected_socket socket) {
      // A new socket has room for it. After an error, the handshake fails too.
      ::send(socket.descriptor(), &first, 1, MSG_NOSIGNAL);
      return make(std::move(socket));
    };
  std::string request(enrolls ? 0 : 1, static_cast<char>(type));
  std::string expected;
  if (type == connection_type::yamux) {
    rpc_session session;
    session.ping();
    const auto ping = session.take_output();
    request += ping;
    if (rpc_session::events ignored; session.receive(ping, ignored))
      expected = session.take_output();
  }
  link::dial_raw(io, opening, std::move(request), std::move(expected), std::move(done));
}

}  // namespace troupe::actors::consul
