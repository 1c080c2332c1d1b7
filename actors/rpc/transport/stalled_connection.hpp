// A connection that has missed its pings and takes no new request. Closing it would leave the
// outcome of its writes unknown, so it stays open until each has a response or has timed out.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/link_core.hpp"
#include "messages/result.hpp"

namespace troupe::actors::link {

class stalled_connection {
 public:
  struct pending_write {
    time_point deadline;
    std::function<void(const messages::LinkAnswer&)> respond;
  };
  using pending_writes = std::map<std::uint64_t, pending_write>;  // by ticket

  // `on_state` is called before the responses of a frame.
  stalled_connection(std::unique_ptr<link_channel> channel, pending_writes writes,
                     std::function<void(const messages::ServerState&)> on_state);
  // Fails the writes that are left.
  ~stalled_connection();
  stalled_connection(const stalled_connection&) = delete;
  stalled_connection& operator=(const stalled_connection&) = delete;

  // Expires writes, and pings so that the server keeps the connection.
  void tick(time_point now);
  bool is_done() const { return writes_.empty(); }

 private:
  void on_frame(const messages::LinkFrame& frame);
  std::size_t fail_until(time_point deadline, const messages::failure& why);

  std::unique_ptr<link_channel> channel_;
  pending_writes writes_;
  std::function<void(const messages::ServerState&)> on_state_;
};

}  // namespace troupe::actors::link
