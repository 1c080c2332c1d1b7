#include "actors/peering/leader_relay.hpp"

#include <array>
#include <optional>
#include <tuple>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "actors/net/async_stream.hpp"
#include "actors/peering/link_limits.hpp"
#include "actors/system/target_url.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::peering {

namespace {

void log_relay_failure(const std::string& leader, const std::string& why) {
  static log_limit limit;
  if (limit.may_tell())
    log::warn(
        "peering: cannot relay a peer's connection to the leader: address={} error={}; every "
        "server's addresses.grpc_tls must include its advertise address",
        leader, why);
}

}  // namespace

class leader_relays::connection : public std::enable_shared_from_this<connection> {
 public:
  connection(boost::asio::io_context& io, net::connected_socket from)
      : io_(io), peer_(io, net::make_plain_stream(std::move(from))), dialed_(io), timer_(io) {}

  void start(const boost::asio::ip::tcp::endpoint& to, const std::string& shown) {
    close_after(limits::peering_connect_timeout);
    dialed_.async_connect(to, [self = shared_from_this(), shown](const error_code& why) {
      if (!why && self->peer_.is_open())
        return self->on_connected();
      log_relay_failure(shown, self->peer_.is_open() ? why.message() : "connection timed out");
      self->close();
    });
  }

  void close() {
    error_code ignored;
    std::ignore = dialed_.close(ignored);
    timer_.cancel();
    peer_.close();
    if (leader_)
      leader_->close();
  }

 private:
  using error_code = boost::system::error_code;
  using buffer = std::array<char, std::size_t{16} << 10U>;

  void on_connected() {
    error_code ignored;
    std::ignore = dialed_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
    auto& leader =
        leader_.emplace(io_, net::make_plain_stream(net::connected_socket(std::move(dialed_))));
    close_after(limits::peering_silence_timeout);
    inbound_[0] = relay_marker;
    write(peer_, leader, inbound_, 1);
    read(leader, peer_, outbound_);
  }

  void read(net::async_stream& from, net::async_stream& to, buffer& bytes) {
    from.async_read_some(
        boost::asio::buffer(bytes),
        [self = shared_from_this(), &from, &to, &bytes](const error_code& why, std::size_t size) {
          if (why)
            return self->close();
          // The leader sends heartbeats, and closes a connection that does not authenticate.
          if (&to == &self->peer_)
            self->close_after(limits::peering_silence_timeout);
          self->write(from, to, bytes, size);
        });
  }

  void write(net::async_stream& from, net::async_stream& to, buffer& bytes, std::size_t size) {
    boost::asio::async_write(to, boost::asio::buffer(bytes, size),
                             [self = shared_from_this(), &from, &to, &bytes](const error_code& why,
                                                                             std::size_t /*all*/) {
                               why ? self->close() : self->read(from, to, bytes);
                             });
  }

  void close_after(std::chrono::seconds timeout) {
    timer_.expires_after(timeout);
    timer_.async_wait([self = shared_from_this()](const error_code& why) {
      if (!why)
        self->close();
    });
  }

  boost::asio::io_context& io_;
  net::async_stream peer_;
  boost::asio::ip::tcp::socket dialed_;
  std::optional<net::async_stream> leader_;
  boost::asio::steady_timer timer_;
  buffer inbound_ = {};
  buffer outbound_ = {};
};

leader_relays::leader_relays(boost::asio::io_context& io) : io_(io) {}

leader_relays::~leader_relays() {
  close_all();
}

void leader_relays::relay(net::connected_socket from, const std::string& leader) {
  std::erase_if(open_, [](const auto& each) { return each.expired(); });
  if (open_.size() >= limits::peering_relays_max)
    return messages::limit_reached<"peering_relays_max">();
  const auto split = split_host_port(leader);
  boost::system::error_code why;
  const auto ip = boost::asio::ip::make_address(split ? split->host : "", why);
  if (why)
    return log_relay_failure(leader, "the leader has no gRPC TLS port in the catalog");
  const auto made = std::make_shared<connection>(io_, std::move(from));
  open_.push_back(made);
  made->start({ip, port_number(split->port)}, leader);
}

void leader_relays::close_all() {
  for (const auto& each : std::exchange(open_, {})) {
    if (const auto open = each.lock())
      open->close();
  }
}

}  // namespace troupe::actors::peering
