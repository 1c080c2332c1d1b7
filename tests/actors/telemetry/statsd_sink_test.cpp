// Over a real socket, the test's own.
#include "actors/telemetry/statsd_sink.hpp"

#include <array>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/time.h>

namespace troupe::actors {
namespace {

class statistics_server {
 public:
  explicit statistics_server(const std::string& address = "127.0.0.1")
      : socket_(io_, {boost::asio::ip::make_address(address), 0}) {
    const timeval patience{.tv_sec = 20, .tv_usec = 0};
    ::setsockopt(socket_.native_handle(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  }

  std::uint16_t port() const { return socket_.local_endpoint().port(); }
  std::string receive() {
    std::array<char, 2048> packet{};
    const auto size = ::recv(socket_.native_handle(), packet.data(), packet.size(), 0);
    return size < 0 ? "nothing came" : std::string(packet.data(), static_cast<std::size_t>(size));
  }

 private:
  boost::asio::io_context io_;
  boost::asio::ip::udp::socket socket_;
};

class statsd_sink_test : public testing::Test {
 protected:
  statsd_sink_test() { thread_.start(); }
  ~statsd_sink_test() override { thread_.stop(); }

  caf::actor_system_config config_;
  caf::actor_system system_{config_};
  io_thread thread_{system_};
  statistics_server server_;
};

TEST_F(statsd_sink_test, sends_each_packet_as_it_is) {
  const auto sink = std::make_shared<statsd_sink>(thread_, "127.0.0.1", server_.port());
  sink->send({"a:1|c\nb:2|c\n", "c:3|c\n"});
  EXPECT_EQ(server_.receive(), "a:1|c\nb:2|c\n");
  EXPECT_EQ(server_.receive(), "c:3|c\n");
  thread_.stop();
}

TEST_F(statsd_sink_test, looks_a_name_up) {
  const auto found = look_up_name("localhost");
  ASSERT_FALSE(found.error);
  statistics_server server(found.list.front().to_string());
  const auto sink = std::make_shared<statsd_sink>(thread_, "localhost", server.port());
  sink->send({"a:1|c\n"});
  EXPECT_EQ(server.receive(), "a:1|c\n");
  thread_.stop();
}

TEST_F(statsd_sink_test, waits_for_nobody) {
  const statistics_server silent;
  const auto to_nobody = std::make_shared<statsd_sink>(thread_, "127.0.0.1", silent.port());
  const auto sink = std::make_shared<statsd_sink>(thread_, "127.0.0.1", server_.port());
  to_nobody->send(std::vector<std::string>(5'000, std::string(1'400, 'x')));
  sink->send({"a\n"});
  EXPECT_EQ(server_.receive(), "a\n");
  thread_.stop();
}

}  // namespace
}  // namespace troupe::actors
