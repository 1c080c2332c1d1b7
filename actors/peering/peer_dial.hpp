// One attempt to reach a peer: resolves the address, connects, verifies the certificate, sends the
// hello and waits for the response. Destroying it cancels the attempt.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "actors/peering/context.hpp"
#include "actors/peering/frame_connection.hpp"

namespace troupe::actors::peering {

struct dial_outcome {
  std::shared_ptr<frame_connection> connection = nullptr;  // null: it failed. Needs new handlers
  m::PeerWelcome welcome = {};
  m::PeerPosition position = {};
  std::optional<m::PeerGoodbye::Cause> refusal = std::nullopt;  // by the verified peer
  std::string error = {};
  bool may_pass = false;  // a server was reached, and may be in an election
  bool timed_out = false;
};

m::PeerHello hello_for(m::PeerHello::Purpose purpose, const m::PeerIdentity& peer,
                       const std::string& stream_secret);

class peer_dial : public std::enable_shared_from_this<peer_dial> {
 public:
  using outcome_handler = std::function<void(dial_outcome)>;

  peer_dial(peering_context& context, m::PeerIdentity peer, m::PeerHello hello,
            int timeout_factor = 1);
  ~peer_dial();
  peer_dial(const peer_dial&) = delete;
  peer_dial& operator=(const peer_dial&) = delete;

  // `address` is a valid "host:port". `done` is called once, later.
  void start(const std::string& address, outcome_handler done);

 private:
  void on_resolved(const found_addresses& found);
  void connect_next();
  void on_connected();
  void on_secured();
  void send_hello();
  void on_frame(m::PeerFrame& frame);
  void expire_after(std::chrono::seconds timeout, std::function<void(peer_dial&)> then);
  void finish(dial_outcome outcome);

  peering_context& context_;
  m::PeerIdentity peer_;
  m::PeerHello hello_;
  int timeout_factor_;
  outcome_handler done_;
  std::uint16_t port_ = 0;
  std::vector<boost::asio::ip::address> untried_;
  boost::asio::ip::tcp::socket socket_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<frame_connection> connection_;
  std::string rejection_;  // of the certificate
};

}  // namespace troupe::actors::peering
