// One end of the Unix socket between an agent and a sidecar host. A frame is a 4-byte big-endian
// length and a SidecarFrame.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "actors/mesh/mesh_proxy/host/host_protocol.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::actors::mesh_proxy {

using storage::owned_descriptor;

class control_link : public std::enable_shared_from_this<control_link> {
 public:
  // Neither is called from within another member.
  struct events {
    std::function<void(host_frame&, owned_descriptor listener)> on_frame;
    std::function<void()> on_end;  // may release the link
  };

  // Releasing the result closes the socket.
  static std::shared_ptr<control_link> open(boost::asio::io_context& context,
                                            owned_descriptor socket, events handlers);
  control_link(boost::asio::io_context& context, owned_descriptor socket, events handlers);

  // Never blocks.
  void send(const host_frame& frame, owned_descriptor listener = owned_descriptor(-1));
  std::size_t queued_bytes() const { return queued_bytes_; }

 private:
  struct outgoing {
    std::string bytes;
    owned_descriptor listener;
    std::size_t sent = 0;
  };

  void write();
  void await_input();
  bool read();
  bool deliver_frames();

  boost::asio::posix::stream_descriptor socket_;
  events handlers_;
  std::deque<outgoing> output_;
  std::size_t queued_bytes_ = 0;
  std::string input_;
  std::deque<owned_descriptor> received_;
};

}  // namespace troupe::actors::mesh_proxy
