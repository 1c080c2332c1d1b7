#include "actors/net/listener.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <sys/socket.h>

namespace troupe::actors::net {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

// Out of descriptors, accept() fails at once, again and again, until others end.
constexpr std::chrono::milliseconds pause_time{100};
// Then others on this thread have their turn. Under load turns are long, and a session renewal on a
// new connection waits behind all that are not accepted yet.
constexpr int accepted_a_turn = 512;

}  // namespace

struct listener::parts : std::enable_shared_from_this<parts> {
  parts(asio::io_context& io, listener_settings given)
      : settings(std::move(given)), door(io), pause(io) {}

  void wait() {
    door.async_wait(asio::socket_base::wait_read,
                    [self = shared_from_this()](const error_code& why) {
                      if (!why)
                        self->accept();
                    });
  }

  // Whoever is told of a connection may close the door.
  void accept() {
    for (int i = 0; i < accepted_a_turn && door.is_open(); ++i) {
      sockaddr_storage from{};
      socklen_t from_bytes = sizeof from;
      const int taken = ::accept4(door.native_handle(), reinterpret_cast<sockaddr*>(&from),
                                  &from_bytes, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (taken >= 0)
        hand_over(taken, identity_of(from));
      else if (errno == EAGAIN || errno == EWOULDBLOCK)
        break;
      else if (errno != ECONNABORTED && errno != EINTR)
        return accept_later();
    }
    if (door.is_open())
      wait();
  }

  void accept_later() {
    pause.expires_after(pause_time);
    pause.async_wait([self = shared_from_this()](const error_code& cancelled) {
      if (!cancelled)
        self->accept();
    });
  }

  void hand_over(int taken, peer_identity from) {
    const int of_client_max = settings.connections_per_client_max;
    auto place = settings.counts->take(from.address, settings.connections_max,
                                       static_cast<std::size_t>(std::max(of_client_max, 0)));
    const bool is_welcome = static_cast<bool>(place);
    auto made = settings.make_stream(connected_socket(taken, std::move(from), std::move(place)));
    if (is_welcome)
      settings.on_connected(std::move(made));
    else if (settings.on_crowd)
      settings.on_crowd(*made);
  }

  listener_settings settings;
  asio::basic_socket_acceptor<asio::generic::stream_protocol> door;
  asio::steady_timer pause;
};

listener::listener(asio::io_context& io, listener_settings settings)
    : parts_(std::make_shared<parts>(io, std::move(settings))) {}

listener::~listener() {
  error_code ignored;
  parts_->door.close(ignored);
  parts_->pause.cancel();
}

listener::error_code listener::open(const endpoint& at, bool only_v6) {
  error_code why;
  auto& door = parts_->door;
  door.open(at.protocol(), why);
  if (!why)
    door.set_option(asio::socket_base::reuse_address(true), why);
  if (!why && at.address().is_v6() && only_v6)
    door.set_option(asio::ip::v6_only(true), why);
  if (!why)
    door.set_option(tcp::no_delay(true), why);  // what it accepts has it from here
  if (!why)
    door.bind(at, why);
  if (!why)
    door.listen(asio::socket_base::max_listen_connections, why);
  if (!why)
    door.native_non_blocking(true, why);
  return why;
}

listener::error_code listener::open(const std::string& socket_file,
                                    const std::function<bool()>& prepare) {
  error_code why;
  auto& door = parts_->door;
  door.open(asio::local::stream_protocol(), why);
  if (!why)
    door.bind(asio::local::stream_protocol::endpoint(socket_file), why);
  if (!why && !prepare())
    return asio::error::operation_aborted;
  if (!why)
    door.listen(asio::socket_base::max_listen_connections, why);
  if (!why)
    door.native_non_blocking(true, why);
  return why;
}

listener::endpoint listener::local() const {
  error_code unknown;
  const auto at = parts_->door.local_endpoint(unknown);
  endpoint made;
  if (!unknown && at.size() <= made.capacity()) {
    std::memcpy(made.data(), at.data(), at.size());
    made.resize(at.size());
  }
  return made;
}

void listener::start() {
  parts_->wait();
}

}  // namespace troupe::actors::net
