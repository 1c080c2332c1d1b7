#include "gateway/http2/transport.hpp"

#include <utility>

#include <boost/asio/post.hpp>

#include "actors/runtime/isolation.hpp"

namespace troupe::gateway::http2 {

namespace {

using io_outcome = actors::net::byte_stream::outcome;

// Then the thread's other connections have their turn.
constexpr int batches_per_turn = 8;

}  // namespace

transport::transport(boost::asio::io_context& io, std::unique_ptr<actors::net::byte_stream> client,
                     std::span<char> read_buffer)
    : socket_(io, std::move(client)), read_buffer_(read_buffer) {}

void transport::post_flush() {
  if (!socket_.is_open() || std::exchange(is_flush_posted_, true))
    return;
  boost::asio::post(socket_.get_executor(), [self = shared_from_this()] {
    self->is_flush_posted_ = false;
    self->flush();
  });
}

// A client that does not read its responses is not read from either.
void transport::wait_to_read() {
  if (waits_to_write_ || std::exchange(waits_to_read_, true))
    return;
  socket_.wait_to_read([self = shared_from_this()](const boost::system::error_code& why) {
    self->waits_to_read_ = false;
    if (!self->socket_.is_open())
      return;
    if (why ||
        (!self->is_reading_paused() &&
         !actors::completes(actors::fault_area::http2, "a connection", [&] { self->read(); })))
      self->close();
  });
}

void transport::read() {
  const auto step = socket_.read(read_buffer_);
  if (step.what == io_outcome::ended)
    return close();
  if (step.what != io_outcome::done)
    return wait_to_read();
  on_received({read_buffer_.data(), step.bytes});
  flush();
}

void transport::flush() {
  if (!socket_.is_open())
    return;
  for (int batch = 0; !waits_to_write_; ++batch) {
    if (batch == batches_per_turn) {
      post_flush();
      break;
    }
    if (!actors::completes(actors::fault_area::http2, "a connection",
                           [&] { session().produce(unwritten_); }))
      return close();
    if (unwritten_.empty() && session().is_over())
      return on_session_over();
    if (unwritten_.empty())
      break;
    if (!write_output())
      return close();
  }
  on_flushed();
  wait_to_read();
}

// False: the connection has failed.
bool transport::write_output() {
  std::string_view rest = unwritten_;
  while (!rest.empty()) {
    const auto step = socket_.write(rest);
    if (step.what == io_outcome::ended)
      return false;
    if (step.what != io_outcome::done)
      break;
    rest.remove_prefix(step.bytes);
  }
  std::string(rest).swap(unwritten_);
  if (unwritten_.empty())
    return true;
  waits_to_write_ = true;
  socket_.wait_to_write([self = shared_from_this()](const boost::system::error_code& why) {
    self->waits_to_write_ = false;
    if (!self->socket_.is_open())
      return;
    if (why)
      return self->close();
    self->on_writable();
    self->wait_to_read();  // or a long download would hold up new requests
    self->flush();
  });
  return true;
}

}  // namespace troupe::gateway::http2
