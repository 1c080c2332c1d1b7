#include "actors/rpc/consul/session_socket.hpp"

#include <vector>

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

#include "actors/runtime/isolation.hpp"

namespace troupe::actors::consul {

void session_socket::end(const messages::failure& why) {
  if (!stream_.is_open())
    return;
  close();
  on_end(why);
}

void session_socket::ping() {
  session_.ping();
  flush();
}

void session_socket::read() {
  stream_.wait_to_read([this, alive = shared_from_this()](const boost::system::error_code& why) {
    if (why || !stream_.is_open())
      return end({messages::errc::maybe_done, "EOF"});
    thread_local std::vector<char> buffer(std::size_t{64} << 10);
    const auto step = stream_.read(buffer);
    if (step.what == net::byte_stream::outcome::ended)
      return end({messages::errc::maybe_done, "EOF"});
    rpc_session::events events;
    const auto received = session_.receive({buffer.data(), step.bytes}, events);
    const bool is_handled =
        completes(fault_area::rpc, "a Consul connection", [&] { on_events(events); });
    if (!received || !is_handled)
      return end(received ? internal_error() : received.error());
    flush();
    if (stream_.is_open())
      read();
  });
}

// The calls of one turn of the event loop share a write.
void session_socket::flush() {
  if (std::exchange(is_writing_, true))
    return;
  boost::asio::post(stream_.get_executor(), [this, alive = shared_from_this()] {
    session_.take_output().swap(writing_);
    is_writing_ = !writing_.empty();
    if (!is_writing_)
      return is_open() ? on_written() : void();
    boost::asio::async_write(stream_, boost::asio::buffer(writing_),
                             [this, alive](const boost::system::error_code& why, std::size_t) {
                               if (why)
                                 return end({messages::errc::maybe_done, "EOF"});
                               is_writing_ = false;
                               flush();
                             });
  });
}

}  // namespace troupe::actors::consul
