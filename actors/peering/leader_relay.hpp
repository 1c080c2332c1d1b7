// A follower passes a peer's connection to the leader, byte for byte, so that a peer needs to reach
// only one server. TLS ends at the leader.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "actors/net/connected_socket.hpp"

namespace troupe::actors::peering {

// Precedes the ClientHello of a relayed connection, which is never relayed again: servers that
// disagree about the leader would loop. It grants nothing, and starts no TLS record.
inline constexpr char relay_marker = '\xF7';

class leader_relays {
 public:
  explicit leader_relays(boost::asio::io_context& io);
  ~leader_relays();  // closes all
  leader_relays(const leader_relays&) = delete;
  leader_relays& operator=(const leader_relays&) = delete;

  // `leader`: "IP:port".
  void relay(net::connected_socket from, const std::string& leader);
  void close_all();

 private:
  class connection;
  boost::asio::io_context& io_;
  std::vector<std::weak_ptr<connection>> open_;
};

}  // namespace troupe::actors::peering
