// One end of a connection: an edge-triggered socket, and the bytes that it has not taken yet.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/mesh/mesh_proxy/event_loop.hpp"
#include "actors/mesh/mesh_proxy/socket_address.hpp"

namespace troupe::actors::mesh_proxy {

enum class read_status : std::uint8_t { data, would_block, end, failed };

class socket_stream final : private event_watcher {
 public:
  // `on_change` is called from the event loop only, and may destroy the stream.
  socket_stream(event_loop& loop, std::function<void()> on_change);
  ~socket_stream();
  socket_stream(const socket_stream&) = delete;
  socket_stream& operator=(const socket_stream&) = delete;

  // After both, it may be broken at once, without a call of `on_change`.
  void adopt(int descriptor, bool is_unix);
  // Tries each address of a name in turn. What is written meanwhile waits.
  void connect(const socket_address& address);

  int descriptor() const { return descriptor_; }
  // Undoes adopt().
  int release() {
    loop_.unwatch(descriptor_);
    return std::exchange(descriptor_, -1);
  }

  bool is_connected() const { return is_connected_; }
  // It takes no more output; what it has received can still be read.
  bool is_broken() const { return !error_.empty(); }
  const std::string& error() const { return error_; }

  read_status read(byte_buffer& into);
  // Gives other sockets their turn before it reads on.
  void yield();

  // Keeps what the socket does not take.
  void write(std::string_view bytes);
  void flush();
  std::size_t pending_bytes() const { return pending_.size() - pending_from_; }
  // Pending, or in the kernel and not acknowledged: what a reset would lose.
  std::size_t undelivered_bytes() const;
  // Whether all is delivered; to be repeated until then. Breaks the stream once the peer's host has
  // left retransmissions unanswered for that long.
  bool check_delivery(std::chrono::milliseconds timeout);
  // Once nothing is pending.
  void shut_down();

  // After both it can connect again.
  void close();
  void reset();

 private:
  struct dialing;

  void on_events(std::uint32_t events) override;
  void connect_next();
  int try_connect(const socket_address& address);
  bool finish_connect(std::uint32_t events);
  std::size_t send(std::string_view bytes);
  void fail(std::string why);
  void close_descriptor();

  event_loop& loop_;
  std::function<void()> on_change_;
  std::shared_ptr<dialing> dialing_;  // shared with a name lookup, weakly
  std::string pending_;
  std::size_t pending_from_ = 0;
  std::string error_;
  std::optional<event_loop::time_point> unanswered_since_;
  int descriptor_ = -1;
  bool is_unix_ = false;
  bool is_connected_ = false;
  bool is_readable_ = false;
  bool is_writable_ = false;
  bool reads_until_empty_ = false;  // a short read does not prove that nothing is left
  bool was_reset_ = false;          // a write took the error that a read would have reported
  bool is_shut_down_ = false;
};

}  // namespace troupe::actors::mesh_proxy
