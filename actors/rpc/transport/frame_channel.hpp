// Frames over a connected stream: 4 bytes of length, big endian, and a LinkFrame. Lives on one
// io_context's thread and never waits: what the socket does not take stays here, up to a bound.
// Asio, no CAF.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "actors/net/byte_stream.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/limits/rpc.hpp"

namespace boost::asio {
class io_context;
}

namespace troupe::actors::link {

inline constexpr std::size_t frame_header_bytes = 4;

struct frame_limits {
  std::size_t frame_bytes_max = messages::limits::link_frame_bytes_max;
  std::size_t unsent_bytes_max = messages::limits::link_unsent_bytes_max;
};

// What a link needs of its connection.
class link_channel {
 public:
  struct needs {
    std::function<void(const messages::LinkFrame&)> on_frame;
    // Once, as a turn of its own: the other side hung up, said what is no frame or a larger one
    // than may be, or does not read.
    std::function<void(const std::string& why)> on_end;
    // is_backlogged() has become false. May be empty; must not destroy the channel.
    std::function<void()> on_drained = {};
    // More of an incomplete frame has arrived. Likewise.
    std::function<void()> on_progress = {};
  };

  virtual ~link_channel() = default;
  virtual void set_handlers(needs what) = 0;
  virtual void send(messages::LinkFrame& frame) = 0;
  // Whether the peer has not taken all that was sent.
  virtual bool is_backlogged() const { return false; }
};

class frame_channel final : public link_channel {
 public:
  frame_channel(boost::asio::io_context& io, std::unique_ptr<net::byte_stream> stream,
                frame_limits limits, needs what);
  // Closes it, whatever is unsent; calls nothing any more.
  ~frame_channel() override;
  frame_channel(const frame_channel&) = delete;
  frame_channel& operator=(const frame_channel&) = delete;

  // Not from within a handler.
  void set_handlers(needs what) override;
  // Written at once as far as the socket takes it. Does nothing once the channel has ended.
  // It leaves the frame as frame_delta has encoded it.
  void send(messages::LinkFrame& frame) override;
  void send(messages::LinkFrame&& frame) { send(frame); }
  bool is_backlogged() const override;

 private:
  class parts;
  std::shared_ptr<parts> parts_;
};

}  // namespace troupe::actors::link
