// Sends packets to a server of statistics by UDP or a Unix datagram socket. What cannot leave at
// once is dropped: nobody waits for a statistic.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/ip/udp.hpp>
#include <boost/asio/local/datagram_protocol.hpp>

#include "actors/runtime/io_thread.hpp"
#include "actors/system/name_lookup.hpp"

namespace troupe::actors {

class statsd_sink : public std::enable_shared_from_this<statsd_sink> {
 public:
  // A name is looked up each time, for it may lead elsewhere by now. Whoever made it keeps it until
  // the thread has stopped.
  statsd_sink(io_thread& home, std::string host, std::uint16_t port);
  // The path must fit into a socket address. The socket need not exist yet.
  statsd_sink(io_thread& home, std::string socket_path);

  // Any thread.
  void send(std::vector<std::string> packets);

 private:
  using packets_ptr = std::shared_ptr<const std::vector<std::string>>;

  void find_server(const packets_ptr& packets);
  void send_to(const boost::asio::ip::udp::endpoint& server, const packets_ptr& packets);
  void send_to_socket_file(const packets_ptr& packets);
  void note(const boost::system::error_code& failed);

  io_thread& home_;
  const std::string host_;    // or the path of a socket
  const std::uint16_t port_;  // 0 with a path
  name_lookup names_;
  boost::asio::ip::udp::socket socket_;
  boost::asio::local::datagram_protocol::socket local_socket_;
  boost::system::error_code last_failure_;
};

}  // namespace troupe::actors
