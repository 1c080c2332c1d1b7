#include "actors/peering/peer_dial.hpp"

#include <algorithm>
#include <random>
#include <tuple>
#include <utility>

#include "actors/net/tls_stream.hpp"
#include "actors/peering/link_limits.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/target_url.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::actors::peering {

namespace {

// Of one host name, in one attempt.
constexpr std::size_t resolved_addresses_max = 4;

m::result<net::current_tls> trust_only(const m::PeerIdentity& peer) {
  net::tls_settings settings;
  settings.min_version = "TLSv1_3";
  settings.system_roots = net::system_trust::never;
  for (const auto& root : peer.roots())
    settings.more_authorities += root;
  auto made = net::tls_context::make(settings, net::tls_side::dials);
  if (!made)
    return made.error();
  return net::current_tls(std::make_shared<latest<net::tls_context>>(*std::move(made)));
}

}  // namespace

m::PeerHello hello_for(m::PeerHello::Purpose purpose, const m::PeerIdentity& peer,
                       const std::string& stream_secret) {
  m::PeerHello hello;
  hello.set_protocol(protocol_version);
  hello.set_purpose(purpose);
  hello.set_peering_id(peer.peering_id());
  hello.set_stream_secret(stream_secret);
  return hello;
}

peer_dial::peer_dial(peering_context& context, m::PeerIdentity peer, m::PeerHello hello,
                     int timeout_factor)
    : context_(context),
      peer_(std::move(peer)),
      hello_(std::move(hello)),
      timeout_factor_(timeout_factor),
      socket_(context.io),
      timer_(context.io) {}

peer_dial::~peer_dial() {
  if (connection_)
    connection_->close();
}

void peer_dial::start(const std::string& address, outcome_handler done) {
  done_ = std::move(done);
  const auto split = split_host_port(address);
  port_ = split ? port_number(split->port) : 0;
  expire_after(limits::peering_handshake_timeout,
               [](peer_dial& self) { self.finish({.error = "the DNS lookup timed out"}); });
  context_.names.find(split ? split->host : address,
                      [weak = weak_from_this()](const found_addresses& found) {
                        if (const auto self = weak.lock(); self && self->done_)
                          self->on_resolved(found);
                      });
}

void peer_dial::on_resolved(const found_addresses& found) {
  if (found.error)
    return finish({.error = "cannot resolve the name: " + found.error.message()});
  untried_ = found.list;
  std::ranges::shuffle(untried_, std::mt19937_64(random_seed()));
  untried_.resize(std::min(untried_.size(), resolved_addresses_max));
  connect_next();
}

void peer_dial::connect_next() {
  const boost::asio::ip::tcp::endpoint to(untried_.back(), port_);
  untried_.pop_back();
  socket_ = boost::asio::ip::tcp::socket(context_.io);
  // It grows less: the backoff of SYNs would delay the recovery from a partition.
  expire_after(limits::peering_connect_timeout + std::chrono::seconds{timeout_factor_ - 1},
               [](peer_dial& self) {
                 boost::system::error_code ignored;
                 std::ignore = self.socket_.close(ignored);
               });
  socket_.async_connect(to, [weak = weak_from_this()](const boost::system::error_code& why) {
    const auto self = weak.lock();
    if (!self || !self->done_)
      return;
    if (!why && self->socket_.is_open())
      self->on_connected();
    else if (!self->untried_.empty())
      self->connect_next();
    else if (!why || why == boost::asio::error::operation_aborted)
      self->finish({.error = "connection timed out", .timed_out = true});
    else
      self->finish({.error = why.message()});
  });
}

// The destructor closes the connection, so its handlers cannot outlive this object.
void peer_dial::on_connected() {
  const auto trust = trust_only(peer_);
  if (!trust)
    return finish({.error = trust.error().detail});
  boost::system::error_code ignored;
  std::ignore = socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  const auto make_stream = net::dial_tls(
      *trust, peer_.server_name(),
      [weak = weak_from_this()](const net::peer_identity& /*server*/, const std::string& why) {
        if (const auto self = weak.lock())
          self->rejection_ = why;
      });
  connection_ = std::make_shared<frame_connection>(
      context_.io, make_stream(net::connected_socket(std::move(socket_))),
      limits::peering_frame_bytes_max);
  connection_->set_handlers({.on_frame = [this](m::PeerFrame& frame) { on_frame(frame); },
                             .on_closed =
                                 [this](const std::string& why) {
                                   finish({.error = rejection_.empty() ? why : rejection_,
                                           .may_pass = rejection_.empty()});
                                 },
                             .on_secured = [this] { on_secured(); }});
  connection_->start();
  const auto timeout = timeout_factor_ * limits::peering_handshake_timeout;
  expire_after(timeout, [timeout](peer_dial& self) {
    self.finish({.error = "no response within " + m::to_go_duration(timeout), .timed_out = true});
  });
}

void peer_dial::on_secured() {
  const auto& names = connection_->peer().names;
  if (std::ranges::find(names, peering_server_uri(peer_.server_name())) == names.end())
    return finish({.error = "the certificate is not that of the peer's servers"});
  if (hello_.purpose() != m::PeerHello::CONNECT)
    return send_hello();
  // A deposed leader would replace its successor's connection, and export an older state.
  context_.catch_up([weak = weak_from_this()](const m::result<void>& confirmed) {
    const auto self = weak.lock();
    if (!self || !self->connection_)
      return;
    if (confirmed)
      self->send_hello();
    else
      self->finish({.error = confirmed.error().detail});
  });
}

void peer_dial::send_hello() {
  m::PeerFrame frame;
  *frame.mutable_hello() = hello_;
  *frame.mutable_hello()->mutable_position() = context_.position();
  connection_->send(frame);
}

void peer_dial::on_frame(m::PeerFrame& frame) {
  if (frame.has_welcome())
    return finish({.connection = std::exchange(connection_, nullptr),
                   .welcome = frame.welcome(),
                   .position = frame.welcome().position()});
  if (!frame.has_goodbye())
    return finish({.error = "received an unexpected frame"});
  const auto cause = frame.goodbye().cause();
  const bool is_transient = cause == m::PeerGoodbye::RETRY;
  finish({.position = frame.goodbye().position(),
          .refusal = is_transient ? std::nullopt : std::optional(cause),
          .error = printable_text(frame.goodbye().reason()),
          .may_pass = is_transient});
}

void peer_dial::expire_after(std::chrono::seconds timeout, std::function<void(peer_dial&)> then) {
  timer_.expires_after(timeout);
  timer_.async_wait([weak = weak_from_this(), due = timer_.expiry(),
                     then = std::move(then)](const boost::system::error_code& why) {
    // A timer that has already fired cannot be cancelled.
    if (const auto self = weak.lock(); !why && self && self->done_ && self->timer_.expiry() == due)
      then(*self);
  });
}

void peer_dial::finish(dial_outcome outcome) {
  const auto keep = shared_from_this();
  timer_.cancel();
  if (connection_)
    std::exchange(connection_, nullptr)->close();
  std::exchange(done_, nullptr)(std::move(outcome));
}

}  // namespace troupe::actors::peering
