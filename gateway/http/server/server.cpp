#include "gateway/http/server/server.hpp"

#include <array>
#include <filesystem>
#include <latch>

#include <boost/asio/post.hpp>
#include <sys/un.h>

#include "actors/net/listener.hpp"
#include "gateway/http/server/lane.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway {

namespace asio = boost::asio;
namespace net = actors::net;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

void refuse_crowd(net::byte_stream& client) {
  messages::limit_reached<"connections_per_client_max">();
  constexpr std::string_view text =
      "Your IP is issuing too many concurrent connections, please rate limit your calls\n";
  const std::string head =
      "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\n"
      "Content-Length: " +
      std::to_string(text.size()) + "\r\nConnection: close\r\n\r\n";
  const std::array<std::string_view, 2> answer{head, text};
  client.write(answer);
}

failure io_failure(const std::string& what, const boost::system::error_code& why) {
  return {errc::io, what + ": " + why.message()};
}

}  // namespace

// Everything but the lanes' insides belongs to the first io_thread.
struct http_server::parts : std::enable_shared_from_this<parts> {
  parts(asio::io_context& first, const connection_options& given)
      : io(first), options(given), unfetched(given.unfetched_bytes_max) {}

  std::shared_ptr<net::listener> make_listener(net::stream_maker make_stream) {
    return std::make_shared<net::listener>(
        io, net::listener_settings{.connections_per_client_max = options.connections_per_client_max,
                                   .counts = counts,
                                   .make_stream = std::move(make_stream),
                                   .on_connected = [this](auto client) { deal(std::move(client)); },
                                   .on_crowd = refuse_crowd});
  }

  void deal(std::unique_ptr<net::byte_stream> client) {
    auto& to = *lanes[next];
    next = (next + 1) % lanes.size();
    asio::post(to.io(),
               [&to, client = std::move(client)]() mutable { to.adopt(std::move(client)); });
  }

  void start(std::shared_ptr<net::listener> made) {
    asio::post(io, [self = shared_from_this(), made = std::move(made)] {
      made->start();
      self->listeners.push_back(made);
    });
  }

  asio::io_context& io;
  connection_options options;
  unfetched_answers unfetched;
  std::vector<std::unique_ptr<lane>> lanes;
  std::size_t next = 0;
  std::shared_ptr<net::client_counts> counts = std::make_shared<net::client_counts>();
  std::vector<std::shared_ptr<net::listener>> listeners;  // until stop()
  std::vector<std::string> unix_paths;
  bool was_stopped = false;
};

http_server::http_server(const std::vector<server_lane>& lanes, connection_options options)
    : parts_(std::make_shared<parts>(lanes.front().thread->context(), options)) {
  for (const auto& each : lanes) {
    parts_->lanes.push_back(std::make_unique<lane>(each.thread->context(), each.entry, options,
                                                   parts_->unfetched, each.audit));
    asio::post(each.thread->context(), [made = parts_->lanes.back().get()] { made->start(); });
  }
}

http_server::~http_server() {
  stop();
}

result<std::uint16_t> http_server::listen_tcp(const std::string& address, std::uint16_t port,
                                              net::stream_maker make_stream) {
  boost::system::error_code failed;
  const auto ip = asio::ip::make_address(address, failed);
  if (failed)
    return io_failure("bad address " + address, failed);
  const auto made = parts_->make_listener(std::move(make_stream));
  if (failed = made->open({ip, port}); failed)
    return io_failure("cannot listen on " + address + ":" + std::to_string(port), failed);
  parts_->start(made);
  return made->local().port();
}

result<void> http_server::listen_unix(const std::string& given, const socket_file_rights& rights) {
  constexpr std::string_view scheme = "unix://";
  const auto path = given.starts_with(scheme) ? given.substr(scheme.size()) : given;
  if (path.empty() || path.size() >= sizeof(sockaddr_un::sun_path))
    return failure{errc::io, "cannot listen on " + given + ": the path is empty or too long"};
  std::error_code ignored;
  if (std::filesystem::is_socket(path, ignored))
    std::filesystem::remove(path, ignored);
  const auto made = parts_->make_listener(net::make_plain_stream);
  result<void> has_rights;
  const auto failed = made->open(path, [&] {
    has_rights = give_rights(path, rights);
    return has_rights.has_value();
  });
  const auto where = "cannot listen on " + given;
  if (!has_rights)
    return failure{errc::io, where + ": " + has_rights.error().detail};
  if (failed)
    return io_failure(where, failed);
  parts_->unix_paths.push_back(path);
  parts_->start(made);
  return {};
}

void http_server::stop_listening() {
  std::latch closed(1);
  asio::post(parts_->io, [this, &closed] {
    parts_->listeners.clear();
    std::error_code ignored;
    for (const auto& path : parts_->unix_paths)
      std::filesystem::remove(path, ignored);
    closed.count_down();
  });
  closed.wait();
}

void http_server::stop() {
  if (std::exchange(parts_->was_stopped, true))
    return;
  stop_listening();
  std::latch empty(static_cast<std::ptrdiff_t>(parts_->lanes.size()));
  for (const auto& each : parts_->lanes)
    asio::post(each->io(),
               [&empty, home = each.get()] { home->shut([&empty] { empty.count_down(); }); });
  empty.wait();
}

}  // namespace troupe::gateway
