#include "gateway/grpc/connection.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

#include "actors/runtime/outside.hpp"
#include "gateway/grpc/limits.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway::grpc {

namespace {

using io_outcome = actors::net::byte_stream::outcome;

// Then the thread's other connections have their turn.
constexpr int batches_per_turn = 8;

}  // namespace

connection::connection(connection_context& context,
                       std::unique_ptr<actors::net::byte_stream> stream)
    : context_(context),
      stream_(context.io, std::move(stream)),
      timer_(context.io),
      peer_address_(stream_->peer().address),
      accepted_(actors::steady_now()),
      last_heard_(accepted_),
      last_call_(accepted_) {}

void connection::start() {
  context_.open.insert(shared_from_this());
  context_.open_count.add(1);
  arm_timer();
  wait_to_read();
}

void connection::shut_down() {
  if (session_) {
    session_->shut_down();
    flush();
  }
  close();
}

void connection::flush_soon() {
  if (!session_ || std::exchange(is_flush_posted_, true))
    return;
  boost::asio::post(context_.io, [self = shared_from_this()] {
    self->is_flush_posted_ = false;
    self->flush();
  });
}

// A client that does not read its responses is not read from either.
void connection::wait_to_read() {
  if (waits_to_write_ || std::exchange(waits_to_read_, true))
    return;
  stream_.wait_to_read([self = shared_from_this()](const boost::system::error_code& why) {
    self->waits_to_read_ = false;
    if (why)
      self->close();
    else if (self->stream_.is_open())
      self->read();
  });
}

void connection::read() {
  auto& buffer = context_.read_buffer;
  const auto step = stream_.read(buffer);
  if (step.what == io_outcome::ended)
    return close();
  if (step.what != io_outcome::done)
    return wait_to_read();
  last_heard_ = actors::steady_now();
  pinged_.reset();
  if (!session_)
    session_ = std::make_unique<http2_session>(context_.sessions, *this);
  session_->receive({buffer.data(), step.bytes});
  flush();
}

void connection::flush() {
  if (!session_)
    return;
  if (session_->has_calls())
    last_call_ = actors::steady_now();
  for (int batch = 0; !waits_to_write_; ++batch) {
    if (batch == batches_per_turn) {
      flush_soon();
      break;
    }
    session_->produce(output_);
    if (output_.empty() && session_->is_over())
      return close();
    if (output_.empty())
      break;
    if (!write_output())
      return close();
  }
  arm_timer();
  wait_to_read();
}

// False: the connection has failed.
bool connection::write_output() {
  std::string_view rest = output_;
  while (!rest.empty()) {
    const auto step = stream_.write(rest);
    if (step.what == io_outcome::ended)
      return false;
    if (step.what != io_outcome::done)
      break;
    rest.remove_prefix(step.bytes);
  }
  std::string(rest).swap(output_);
  if (output_.empty())
    return true;
  waits_to_write_ = true;
  stream_.wait_to_write([self = shared_from_this()](const boost::system::error_code& why) {
    self->waits_to_write_ = false;
    if (why)
      return self->close();
    // The client has read, and could not be heard meanwhile.
    self->last_heard_ = actors::steady_now();
    self->pinged_.reset();
    self->flush();
  });
  return true;
}

time_point connection::next_deadline() const {
  if (!session_ || !session_->is_established())
    return accepted_ + limits::grpc_handshake_timeout;
  const auto& keepalive = context_.keepalive;
  return std::min(
      pinged_ ? *pinged_ + keepalive.timeout : last_heard_ + keepalive.interval,
      session_->has_calls() ? session_->next_deadline() : last_call_ + limits::grpc_idle_timeout);
}

// The timer only moves to an earlier time, so that traffic does not set it again and again.
void connection::arm_timer() {
  const auto deadline = next_deadline();
  if (deadline >= timer_expiry_)
    return;
  timer_expiry_ = deadline;
  timer_.expires_at(deadline);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled && self->stream_.is_open())
      self->on_timer();
  });
}

void connection::on_timer() {
  timer_expiry_ = time_point::max();
  const auto now = actors::steady_now();
  if (now < next_deadline())
    return arm_timer();
  if (!session_ || !session_->is_established()) {
    messages::limit_reached<"grpc_handshake_timeout">();
    return close();
  }
  if (!session_->has_calls() && now >= last_call_ + limits::grpc_idle_timeout)
    return shut_down();
  if (pinged_ && now >= *pinged_ + context_.keepalive.timeout)
    return close();
  if (!pinged_ && now >= last_heard_ + context_.keepalive.interval) {
    pinged_ = now;
    session_->ping();
  }
  session_->expire_calls(now);
  flush();
}

void connection::close() {
  if (!stream_.is_open())
    return;
  stream_.close();
  timer_.cancel();
  session_.reset();
  context_.open_count.add(-1);
  context_.open.erase(shared_from_this());
}

}  // namespace troupe::gateway::grpc
