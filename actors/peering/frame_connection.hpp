// A TLS connection that carries PeerFrames, each after its size in four big-endian bytes. No
// handler is called from within a call of this class, or after the connection was closed.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "actors/net/async_stream.hpp"
#include "actors/peering/identity.hpp"

namespace troupe::actors::peering {

struct frame_handlers {
  std::function<void(m::PeerFrame&)> on_frame;
  std::function<void(const std::string& why)> on_closed;
  std::function<void()> on_secured = nullptr;  // the TLS handshake is done
  std::function<void()> on_bytes = nullptr;    // also those of an incomplete frame
};

class frame_connection : public std::enable_shared_from_this<frame_connection> {
 public:
  frame_connection(boost::asio::io_context& io, std::unique_ptr<net::byte_stream> stream,
                   std::size_t frame_bytes_max);

  void start();
  // A handler may call it.
  void set_handlers(frame_handlers handlers);
  // After authentication.
  void allow_large_frames();
  bool is_open() const { return handlers_ != nullptr; }
  const net::peer_identity& peer() const { return peer_; }

  void send(const m::PeerFrame& frame);
  void close();
  // Closes once the peer has read what was sent, or after a short while.
  void finish();
  void finish(m::PeerGoodbye last);

 private:
  void shake_hands();
  void wait_to_read();
  void read();
  void deliver_frames();
  void flush_soon();
  void flush();
  void fail(const std::string& why);

  net::async_stream stream_;
  boost::asio::steady_timer linger_;
  net::peer_identity peer_;
  std::shared_ptr<const frame_handlers> handlers_;  // null: closed or finishing
  std::size_t frame_bytes_max_;
  std::string input_;
  std::string output_;
  std::size_t written_ = 0;  // of output_
  bool is_secured_ = false;
  bool is_flushing_ = false;
  bool has_overflowed_ = false;
};

}  // namespace troupe::actors::peering
