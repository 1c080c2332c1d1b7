#include "gateway/dns/tcp_door.hpp"

#include <optional>
#include <unordered_set>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "actors/net/listener.hpp"
#include "gateway/dns/tcp_connection.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/dns.hpp"

namespace troupe::gateway::dns {

namespace asio = boost::asio;
namespace limits = messages::limits;
namespace net = actors::net;
using messages::errc;
using messages::failure;
using messages::result;

// The listener belongs to the first lane; each lane's connections to that lane.
struct tcp_door::parts : std::enable_shared_from_this<parts> {
  struct lane {
    asio::io_context* io;
    std::shared_ptr<dns_entry> entry;
    std::unordered_set<std::shared_ptr<tcp_connection>> connections;
    bool stopped = false;
  };

  void deal(std::unique_ptr<net::byte_stream> client);
  void adopt(lane& to, std::unique_ptr<net::byte_stream> client);

  std::vector<std::unique_ptr<lane>> lanes;
  std::size_t next = 0;
  std::optional<net::listener> door;
};

void tcp_door::parts::deal(std::unique_ptr<net::byte_stream> client) {
  auto& to = *lanes[next];
  next = (next + 1) % lanes.size();
  asio::post(*to.io, [self = shared_from_this(), &to, client = std::move(client)]() mutable {
    self->adopt(to, std::move(client));
  });
}

void tcp_door::parts::adopt(lane& to, std::unique_ptr<net::byte_stream> client) {
  if (to.stopped)
    return;
  // Weak: a connection that is never told to end must not keep what keeps it.
  auto place = std::make_shared<std::weak_ptr<tcp_connection>>();
  auto made = std::make_shared<tcp_connection>(*to.io, std::move(client), to.entry,
                                               [weak = weak_from_this(), &to, place] {
                                                 const auto self = weak.lock();
                                                 const auto ended = place->lock();
                                                 if (self && ended)
                                                   to.connections.erase(ended);
                                               });
  *place = made;
  to.connections.insert(made);
  made->start();
}

tcp_door::tcp_door(std::shared_ptr<parts> made) : parts_(std::move(made)) {}

tcp_door::~tcp_door() = default;

result<std::shared_ptr<tcp_door>> tcp_door::open(const std::vector<tcp_lane>& lanes,
                                                 const std::string& address, std::uint16_t port,
                                                 net::stream_maker make_stream) {
  auto made = std::make_shared<parts>();
  for (const auto& each : lanes)
    made->lanes.push_back(
        std::make_unique<parts::lane>(parts::lane{each.io, each.entry, {}, false}));
  made->door.emplace(
      *lanes.front().io,
      net::listener_settings{
          .connections_max =
              limits::dns_tcp_connections_max * lanes.size() * lanes.front().limit_factor,
          .connections_per_client_max = int{limits::dns_tcp_connections_per_client_max},
          .make_stream = std::move(make_stream),
          .on_connected =
              [weak = std::weak_ptr(made)](auto client) {
                if (const auto self = weak.lock())
                  self->deal(std::move(client));
              },
          .on_crowd = [](auto&) { messages::limit_reached<"dns_tcp_connections_max">(); }});
  boost::system::error_code why;
  const auto ip = asio::ip::make_address(address, why);
  if (!why)
    why = made->door->open({ip, port}, true);
  if (why)
    return failure{errc::io, "cannot listen on " + address + ":" + std::to_string(port) +
                                 " (TCP): " + why.message()};
  return std::shared_ptr<tcp_door>(new tcp_door(std::move(made)));
}

void tcp_door::start() {
  parts_->door->start();
}

void tcp_door::stop() {
  parts_->door.reset();
  for (auto& each : parts_->lanes) {
    asio::post(*each->io, [self = parts_, lane = each.get()] {
      lane->stopped = true;
      for (const auto& connection : std::exchange(lane->connections, {}))
        connection->close();
      lane->entry.reset();
    });
  }
}

}  // namespace troupe::gateway::dns
