// One client of a gRPC listener: moves bytes between its socket and its HTTP/2 session, and keeps
// the timeouts.
#pragma once

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "actors/net/async_stream.hpp"
#include "gateway/grpc/http2_session.hpp"
#include "gateway/grpc/server.hpp"

namespace troupe::gateway::grpc {

class connection;

// What the connections of one server share. It outlives those that are open.
struct connection_context {
  boost::asio::io_context& io;
  keepalive_settings keepalive;
  session_context sessions;
  actors::gauge_metric& open_count;
  std::unordered_set<std::shared_ptr<connection>> open = {};
  // Shared, so that an idle connection has none.
  std::array<char, 64 << 10> read_buffer = {};
};

class connection final : public call_owner, public std::enable_shared_from_this<connection> {
 public:
  connection(connection_context& context, std::unique_ptr<actors::net::byte_stream> stream);

  void start();
  // Sends GOAWAY and what else the socket takes at once, and closes.
  void shut_down();

  const std::string& peer_address() const override { return peer_address_; }
  void flush_soon() override;

 private:
  void wait_to_read();
  void read();
  void flush();
  bool write_output();
  time_point next_deadline() const;
  void arm_timer();
  void on_timer();
  void close();

  connection_context& context_;
  actors::net::async_stream stream_;
  boost::asio::steady_timer timer_;
  const std::string peer_address_;
  std::unique_ptr<http2_session> session_;  // null: nothing was read yet, or it is closed
  std::string output_;                      // what the socket has not taken
  const time_point accepted_;
  time_point last_heard_;
  time_point last_call_;
  std::optional<time_point> pinged_;
  time_point timer_expiry_ = time_point::max();
  bool waits_to_read_ = false;
  bool waits_to_write_ = false;
  bool is_flush_posted_ = false;
};

}  // namespace troupe::gateway::grpc
