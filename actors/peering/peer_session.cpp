#include "actors/peering/peer_session.hpp"

#include <functional>
#include <utility>

#include "actors/peering/admission_core.hpp"
#include "actors/peering/link_limits.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "messages/failure_text.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_time.hpp"

namespace troupe::actors::peering {

namespace {

// Bounds the Raft writes and the certificate parsing that a peer can cause.
constexpr std::chrono::seconds identity_write_pause{1};

void set_time_text(std::string& out, std::int64_t unix_ns) {
  if (unix_ns == 0)
    return;
  out.clear();
  m::append_go_time(out, unix_ns);
}

}  // namespace

peer_session::peer_session(peering_context& context, m::Peering stored, std::string secret,
                           link_time current_until)
    : context_(context),
      core_(std::move(stored), steady_now(), current_until, random_seed()),
      history_(decode_position(core_.stored().peer().position())),
      secret_(std::move(secret)) {}

peer_session::~peer_session() {
  sync_.reset();
  if (connection_)
    connection_->close();
}

void peer_session::update(m::Peering stored, std::string secret, m::PeerIdentity own) {
  core_.update(std::move(stored));
  if (secret != secret_) {
    secret_ = std::move(secret);
    dial_.reset();
    claimed_.reset();
    history_ = history::peer_history();
    disconnect("the peering was established again");
    core_.restart(steady_now());
  }
  own.set_peering_id(core_.stored().id());
  if (own.SerializeAsString() != own_.SerializeAsString()) {
    own_ = std::move(own);
    send_identity();
  }
}

m::result<void> peer_session::admit(const m::PeerPosition& from) {
  if (history_.admit(decode_position(from), connection_ != nullptr, steady_now()))
    return {};
  const auto why =
      "cluster " + m::history_text(decode_position(from).of) +
      " is a copy or an older state of the peered one. If that is gone and this lasts, "
      "run `troupe operator cluster accept` in its replacement";
  static log_limit limit;
  if (limit.may_tell())
    log::warn("peering: refused a connection: peer={} error={}", core_.stored().name(), why);
  if (!connection_)
    core_.refused(why);
  return m::failure{m::errc::conflict, why};
}

// The destructor closes the connection, so its handlers cannot outlive this object.
void peer_session::adopt(std::shared_ptr<frame_connection> connection) {
  sync_.reset();
  if (connection_)
    connection_->finish(goodbye(m::PeerGoodbye::RETRY, "a newer connection replaced this one"));
  connection_ = std::move(connection);
  connection_->allow_large_frames();
  connection_->set_handlers({.on_frame = [this](m::PeerFrame& frame) { on_frame(frame); },
                             .on_closed = [this](const std::string& why) { disconnect(why); },
                             .on_bytes = [this] { core_.heard(steady_now()); }});
  core_.connected(steady_now());
  pinged_at_.reset();
  log::info("peering: connected: peer={} address={}", core_.stored().name(),
            connection_->peer().text());
  send_identity();
  sync_ = context_.make_session(core_.stored(), *this);
}

void peer_session::advance() {
  const auto now = steady_now();
  if (core_.is_silent(now))
    disconnect("no heartbeat for " + m::to_go_duration(core_.silence_timeout()));
  if (core_.take_heartbeat(now)) {
    // An unanswered ping stays the one that is measured.
    if (!pinged_at_)
      pinged_at_ = now;
    m::PeerFrame frame;
    frame.set_ping(pinged_at_ == now ? ++ping_ : 0);
    *frame.mutable_position() = context_.position();
    send_frame(frame);
  }
  if (const auto address = core_.next_dial(now))
    dial(*address);
  if (claimed_ && now >= store_identity_at_)
    store_identity();
  store_state();
}

void peer_session::end(const m::PeerGoodbye& why) {
  sync_.reset();
  if (connection_)
    std::exchange(connection_, nullptr)->finish(why);
}

void peer_session::describe(m::PeeringStreamStatus& out) const {
  set_time_text(*out.mutable_last_heartbeat(), last_heartbeat_);
  set_time_text(*out.mutable_last_receive(), last_receive_);
  set_time_text(*out.mutable_last_send(), last_send_);
  if (!sync_)
    return;
  const auto micros = std::chrono::ceil<std::chrono::microseconds>(round_trip_);
  out.set_round_trip_ms(std::chrono::duration<double, std::milli>(micros).count());
  out.set_lag_ms(sync_->lag().count());
  if (auto withheld = sync_->problem(); !withheld.empty())
    out.set_problem(out.problem().empty() ? std::move(withheld) : out.problem() + "; " + withheld);
}

void peer_session::send(std::string message) {
  m::PeerFrame frame;
  frame.set_sync(std::move(message));
  send_frame(frame);
}

void peer_session::synced() {
  core_.synced();
}

// The sync session is on the stack, so it is destroyed later.
void peer_session::fail(std::string reason) {
  if (!connection_ || !connection_->is_open())
    return;
  connection_->finish(goodbye(m::PeerGoodbye::FAILED, reason));
  boost::asio::post(context_.io, [weak = weak_from_this(), failed = connection_,
                                  reason = printable_text(reason)] {
    if (const auto self = weak.lock(); self && self->connection_ == failed)
      self->disconnect(reason);
  });
}

void peer_session::dial(const std::string& address) {
  const auto& peer = core_.stored().peer();
  dial_ = std::make_shared<peer_dial>(
      context_, peer, hello_for(m::PeerHello::CONNECT, peer, secret_), core_.dial_timeout_factor());
  dial_->start(address, std::bind_front(&peer_session::on_dialed, this, address));
}

void peer_session::on_dialed(const std::string& address, dial_outcome outcome) {
  dial_.reset();
  // A disk from before the peering says that it was deleted.
  if (outcome.connection || outcome.refusal == m::PeerGoodbye::DELETED) {
    if (const auto admitted = admit(outcome.position); !admitted) {
      if (outcome.connection)
        outcome.connection->finish(goodbye(m::PeerGoodbye::RETRY, admitted.error().detail));
      outcome = {.error = admitted.error().detail};
    }
  }
  if (outcome.connection)
    return adopt(std::move(outcome.connection));
  log::debug("peering: cannot connect: peer={} address={} error={}", core_.stored().name(), address,
             outcome.error);
  core_.dial_failed(steady_now(), address, std::move(outcome.error), outcome.timed_out);
  if (outcome.refusal == m::PeerGoodbye::DELETED)
    terminate();
}

void peer_session::on_frame(m::PeerFrame& frame) {
  last_receive_ = unix_now_ns();
  if (frame.has_position())
    history_.heard(decode_position(frame.position()), steady_now());
  switch (frame.kind_case()) {
    case m::PeerFrame::kSync:
      if (frame.sync().size() > sync_message_bytes_max)
        return fail("received an oversized replication message");
      return sync_->receive(frame.sync());
    case m::PeerFrame::kIdentity:
      claimed_ = std::move(*frame.mutable_identity());
      if (steady_now() >= store_identity_at_)
        store_identity();
      return;
    case m::PeerFrame::kPing:
      last_heartbeat_ = last_receive_;
      frame.set_pong(frame.ping());
      frame.clear_position();
      frame.DiscardUnknownFields();
      return send_frame(frame);
    case m::PeerFrame::kPong:
      if (pinged_at_ && frame.pong() == ping_) {
        round_trip_ = steady_now() - *std::exchange(pinged_at_, std::nullopt);
        core_.measured(round_trip_);
      }
      return;
    case m::PeerFrame::kGoodbye:
      return on_goodbye(frame.goodbye());
    case m::PeerFrame::KIND_NOT_SET:  // of a later version
      return;
    default:
      return fail("received an unexpected frame");
  }
}

void peer_session::on_goodbye(const m::PeerGoodbye& last) {
  disconnect("the peer closed the connection: " + printable_text(last.reason()));
  if (last.cause() == m::PeerGoodbye::DELETED)
    terminate();
}

void peer_session::send_frame(const m::PeerFrame& frame) {
  if (!connection_)
    return;
  last_send_ = unix_now_ns();
  connection_->send(frame);
}

void peer_session::send_identity() {
  if (own_.roots().empty())
    return;
  m::PeerFrame frame;
  *frame.mutable_identity() = own_;
  *frame.mutable_position() = context_.position();
  send_frame(frame);
}

void peer_session::store_identity() {
  const auto& known = core_.stored().peer();
  auto checked = checked_update(*claimed_, known);
  claimed_.reset();
  store_identity_at_ = steady_now() + identity_write_pause;
  if (!checked)
    return fail("invalid peer identity: " + checked.error().detail);
  // The peer's elections alone cause no write.
  const auto stored = decode_position(known.position());
  const auto& current = history_.known();
  if (known.has_position())
    *checked->mutable_position() = known.position();
  if (checked->SerializeAsString() == known.SerializeAsString() && stored.of == current.of &&
      history::continues(stored, current))
    return;
  *checked->mutable_position() = encode_position(current);
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::UPDATE_PEER);
  write.mutable_peering()->set_id(core_.stored().id());
  *write.mutable_peering()->mutable_peer() = *std::move(checked);
  store_identity_at_ = link_time::max();
  context_.propose(std::move(write), [weak = weak_from_this()](const m::result<void>& done) {
    const auto self = weak.lock();
    if (!self)
      return;
    self->store_identity_at_ = steady_now() + identity_write_pause;
    // The peer sends its identity again on the next connection.
    if (!done)
      self->fail("cannot store the peer's identity: " + m::text_of(done.error()));
  });
}

void peer_session::store_state() {
  auto write = core_.next_write(steady_now(), unix_now_ns());
  if (!write)
    return;
  const auto& name = core_.stored().name();
  if (write->peering().state() == m::Peering::ACTIVE)
    log::info("peering: active: peer={}", name);
  else
    log::warn("peering: failing: peer={} error={}", name, write->peering().problem());
  context_.propose(*std::move(write), [weak = weak_from_this()](const m::result<void>& done) {
    if (const auto self = weak.lock())
      self->core_.written(steady_now(), done.has_value());
  });
}

// If the write fails, the next connection of the dialer brings the same news.
void peer_session::terminate() {
  if (context_.establishing.contains(core_.stored().name()))
    return;
  log::warn("peering: the peer has deleted the peering: peer={}", core_.stored().name());
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::TERMINATE);
  write.mutable_peering()->set_id(core_.stored().id());
  write.mutable_peering()->set_problem(deleted_by_peer);
  context_.propose(std::move(write), [](const m::result<void>& /*done*/) {});
}

void peer_session::disconnect(const std::string& why) {
  if (!connection_)
    return;
  log::warn("peering: disconnected: peer={} error={}", core_.stored().name(), why);
  sync_.reset();
  std::exchange(connection_, nullptr)->finish();
  core_.disconnected(steady_now(), why);
  round_trip_ = {};
}

}  // namespace troupe::actors::peering
