// A simulated agent's RPC connection to one server. It stands in for the peer_link actor, on the
// product's own handshake, TLS stream, frames and link_core.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "actors/rpc/transport/link_core.hpp"

namespace troupe::bench {

// Of all agents' links to one server. Any thread may read them.
struct link_counts {
  std::atomic<int> connections{0};
  std::atomic<int> dials{0};
  std::atomic<int> failed_dials{0};
  std::atomic<int> ping_timeouts{0};
  std::atomic<int> cut_short{0};      // closed early or not dialled, for lack of file descriptors
  std::atomic<std::size_t> bytes{0};  // of frames, in both directions
};

class server_link {
 public:
  using response_handler = std::function<void(messages::result<std::string>)>;

  server_link(boost::asio::io_context& io, actors::link::dial_plan plan,
              actors::link::link_core core, link_counts& counts);

  // `done` is called once, and never within this call.
  void request(const google::protobuf::Message& content, response_handler done);
  // Closes the connection as a network failure would.
  void drop();
  // For good, and without calling the handlers of open requests.
  void close();

 private:
  void dial();
  void connect();
  void on_connected(actors::link::connected made);
  void on_frame(const messages::LinkFrame& frame);
  void fail_requests();
  void flush_soon();
  void carry_out();
  void arm_timer();
  actors::link::time_point now() const;
  void resume_clock();

  boost::asio::io_context& io_;
  actors::link::dial_plan plan_;
  actors::link::link_core core_;
  actors::link::link_core new_core_;
  link_counts& counts_;
  boost::asio::steady_timer timer_;
  actors::link::time_point timer_due_ = actors::link::time_point::max();
  std::unique_ptr<actors::link::frame_channel> channel_;
  messages::LinkFrame unsent_;
  bool is_flush_due_ = false;
  bool is_closed_ = false;
  bool has_socket_ = false;
  std::map<std::uint64_t, response_handler> open_;  // by ticket
  std::uint64_t last_ticket_ = 0;
  std::uint64_t attempt_ = 0;
  std::optional<actors::link::time_point> gated_since_;
  std::chrono::nanoseconds gated_for_{0};
};

}  // namespace troupe::bench
