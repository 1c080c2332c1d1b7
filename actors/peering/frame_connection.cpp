#include "actors/peering/frame_connection.hpp"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "actors/peering/link_limits.hpp"
#include "actors/runtime/isolation.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::peering {

namespace {

using io_outcome = net::byte_stream::outcome;

constexpr std::size_t frame_header_bytes = 4;
constexpr std::chrono::seconds linger_timeout{2};
// Then the thread's other connections have their turn.
constexpr int writes_per_turn = 32;

std::string stream_error_text(const boost::system::error_code& why) {
  return why == boost::asio::error::eof ? "the connection was closed" : why.message();
}

std::size_t frame_size(std::string_view header) {
  std::size_t size = 0;
  for (const char byte : header.substr(0, frame_header_bytes))
    size = size << 8U | static_cast<unsigned char>(byte);
  return size;
}

}  // namespace

frame_connection::frame_connection(boost::asio::io_context& io,
                                   std::unique_ptr<net::byte_stream> stream,
                                   std::size_t frame_bytes_max)
    : stream_(io, std::move(stream)),
      linger_(io),
      peer_(stream_->peer()),
      frame_bytes_max_(frame_bytes_max) {}

void frame_connection::start() {
  boost::asio::post(stream_.get_executor(), [self = shared_from_this()] { self->shake_hands(); });
}

void frame_connection::set_handlers(frame_handlers handlers) {
  handlers_ = std::make_shared<const frame_handlers>(std::move(handlers));
}

void frame_connection::allow_large_frames() {
  frame_bytes_max_ = limits::peering_frame_bytes_max;
}

// An empty write drives the handshake.
void frame_connection::shake_hands() {
  if (!stream_.is_open())
    return;
  const auto step = stream_.write(std::string_view());
  if (step.what == io_outcome::ended)
    return fail(stream_error_text(step.why));
  if (step.what != io_outcome::done) {
    return stream_.wait_to_write([self = shared_from_this()](const boost::system::error_code& why) {
      why ? self->fail(why.message()) : self->shake_hands();
    });
  }
  is_secured_ = true;
  peer_ = stream_->peer();
  if (const auto handlers = handlers_;
      handlers && handlers->on_secured &&
      !completes(fault_area::peering, "a handshake", handlers->on_secured))
    return fail("internal error");
  wait_to_read();
}

void frame_connection::wait_to_read() {
  if (!stream_.is_open())
    return;
  stream_.wait_to_read([self = shared_from_this()](const boost::system::error_code& why) {
    if (why)
      self->fail(why.message());
    else if (!completes(fault_area::peering, "a connection", [&] { self->read(); }))
      self->fail("internal error");
  });
}

void frame_connection::read() {
  if (!stream_.is_open())
    return;
  std::array<char, std::size_t{16} << 10U> record{};
  const auto step = stream_.read(record);
  if (step.what == io_outcome::ended)
    return fail(stream_error_text(step.why));
  if (step.what == io_outcome::done && handlers_) {
    if (handlers_->on_bytes)
      handlers_->on_bytes();
    input_.append(record.data(), step.bytes);
    deliver_frames();
  }
  wait_to_read();
}

void frame_connection::deliver_frames() {
  std::string_view rest = input_;
  while (handlers_ && rest.size() >= frame_header_bytes) {
    const auto size = frame_size(rest);
    if (size > frame_bytes_max_) {
      if (frame_bytes_max_ == limits::peering_hello_bytes_max)
        m::limit_reached<"peering_hello_bytes_max">();
      else
        m::limit_reached<"peering_frame_bytes_max">();
      return fail(fmt::format("received a frame of more than {} bytes", frame_bytes_max_));
    }
    if (rest.size() < frame_header_bytes + size)
      break;
    m::PeerFrame frame;
    if (!frame.ParseFromArray(rest.data() + frame_header_bytes, static_cast<int>(size)))
      return fail("received a malformed frame");
    rest.remove_prefix(frame_header_bytes + size);
    const auto handlers = handlers_;
    handlers->on_frame(frame);
  }
  input_.erase(0, input_.size() - rest.size());
}

void frame_connection::send(const m::PeerFrame& frame) {
  if (!is_open() || has_overflowed_)
    return;
  const auto size = frame.ByteSizeLong();
  if (output_.size() - written_ + size > limits::peering_unsent_bytes_max) {
    m::limit_reached<"peering_unsent_bytes_max">();
    has_overflowed_ = true;
    boost::asio::post(stream_.get_executor(), [self = shared_from_this()] {
      self->fail("the peer does not read what is sent to it");
    });
    return;
  }
  for (const unsigned shift : {24U, 16U, 8U, 0U})
    output_.push_back(static_cast<char>(size >> shift));
  frame.AppendToString(&output_);
  flush_soon();
}

void frame_connection::flush_soon() {
  if (!std::exchange(is_flushing_, true))
    boost::asio::post(stream_.get_executor(), [self = shared_from_this()] { self->flush(); });
}

void frame_connection::flush() {
  if (!stream_.is_open())
    return;
  for (int turn = 0; turn < writes_per_turn && written_ < output_.size(); ++turn) {
    const auto step = stream_.write(std::string_view(output_).substr(written_));
    if (step.what == io_outcome::ended)
      return fail(stream_error_text(step.why));
    if (step.what != io_outcome::done)
      break;
    written_ += step.bytes;
  }
  if (written_ >= output_.size() / 2)
    output_.erase(0, std::exchange(written_, 0));
  is_flushing_ = !output_.empty();
  if (is_flushing_) {
    stream_.wait_to_write([self = shared_from_this()](const boost::system::error_code& why) {
      why ? self->fail(why.message()) : self->flush();
    });
  } else if (!is_open()) {
    stream_->end_writing();
  }
}

void frame_connection::close() {
  handlers_.reset();
  linger_.cancel();
  stream_.close();
}

// Closing with unread input would reset the connection, and could discard the last frame.
void frame_connection::finish() {
  if (!is_open())
    return;
  if (!is_secured_)
    return close();
  handlers_.reset();
  flush_soon();
  linger_.expires_after(linger_timeout);
  linger_.async_wait(
      [self = shared_from_this()](const boost::system::error_code& /*why*/) { self->close(); });
}

void frame_connection::finish(m::PeerGoodbye last) {
  m::PeerFrame frame;
  *frame.mutable_goodbye() = std::move(last);
  send(frame);
  finish();
}

void frame_connection::fail(const std::string& why) {
  const auto handlers = handlers_;
  close();
  if (handlers)
    handlers->on_closed(why);
}

}  // namespace troupe::actors::peering
