#include "actors/telemetry/statsd_sink.hpp"

#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/address.hpp>

#include "actors/telemetry/log.hpp"

namespace troupe::actors {

using boost::asio::ip::udp;

statsd_sink::statsd_sink(io_thread& home, std::string host, std::uint16_t port)
    : home_(home),
      host_(std::move(host)),
      port_(port),
      names_(home.context()),
      socket_(home.context()),
      local_socket_(home.context()) {}

statsd_sink::statsd_sink(io_thread& home, std::string socket_path)
    : statsd_sink(home, std::move(socket_path), 0) {}

void statsd_sink::send(std::vector<std::string> packets) {
  home_.post([self = shared_from_this(), all = std::make_shared<const std::vector<std::string>>(
                                             std::move(packets))] { self->find_server(all); });
}

void statsd_sink::find_server(const packets_ptr& packets) {
  if (port_ == 0)
    return send_to_socket_file(packets);
  boost::system::error_code is_name;
  const auto address = boost::asio::ip::make_address(host_, is_name);
  if (!is_name)
    return send_to({address, port_}, packets);
  names_.find(host_, [this, packets](const found_addresses& found) {
    if (found.error)
      note(found.error);
    else
      send_to({found.list.front(), port_}, packets);
  });
}

void statsd_sink::send_to(const udp::endpoint& server, const packets_ptr& packets) {
  boost::system::error_code failed;
  if (socket_.is_open() && socket_.local_endpoint(failed).protocol() != server.protocol())
    socket_.close(failed);
  if (!socket_.is_open()) {
    socket_.open(server.protocol(), failed);
    if (!failed)
      socket_.non_blocking(true, failed);
  }
  for (const auto& packet : *packets) {
    if (failed)
      break;
    socket_.send_to(boost::asio::buffer(packet), server, 0, failed);
  }
  note(failed == boost::asio::error::would_block ? boost::system::error_code() : failed);
}

// Not connected, so that it reaches a receiver that was restarted.
void statsd_sink::send_to_socket_file(const packets_ptr& packets) {
  const boost::asio::local::datagram_protocol::endpoint server(host_);
  boost::system::error_code failed;
  if (!local_socket_.is_open()) {
    local_socket_.open(server.protocol(), failed);
    if (!failed)
      local_socket_.non_blocking(true, failed);
  }
  for (const auto& packet : *packets) {
    if (failed)
      break;
    local_socket_.send_to(boost::asio::buffer(packet), server, 0, failed);
  }
  note(failed);
}

// Once for each reason, however long it lasts.
void statsd_sink::note(const boost::system::error_code& failed) {
  if (std::exchange(last_failure_, failed) != failed && failed)
    log::warn("telemetry: failed to send metrics to {}: {}", host_, failed.message());
}

}  // namespace troupe::actors
