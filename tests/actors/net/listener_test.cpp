// Real sockets of this machine: who is let in, who is told to go, and what happens without
// descriptors.
#include "actors/net/listener.hpp"

#include <array>
#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/support/run_until.hpp"

namespace troupe::actors::net {
namespace {

using namespace std::chrono_literals;
using boost::asio::ip::tcp;

// As many descriptors as there are now, and `more`.
class few_descriptors {
 public:
  explicit few_descriptors(rlim_t more) {
    getrlimit(RLIMIT_NOFILE, &before_);
    const int next = ::dup(0);
    ::close(next);
    const rlimit few{static_cast<rlim_t>(next) + more, before_.rlim_max};
    setrlimit(RLIMIT_NOFILE, &few);
  }
  ~few_descriptors() { setrlimit(RLIMIT_NOFILE, &before_); }

 private:
  rlimit before_{};
};

struct listener_test : testing::Test {
  listener_settings settings() {
    return {.on_connected = [this](auto stream) { connected.push_back(std::move(stream)); }};
  }
  void open(listener_settings with) {
    door.emplace(io, std::move(with));
    ASSERT_FALSE(door->open({boost::asio::ip::make_address("127.0.0.1"), 0}));
    door->start();
  }
  tcp::socket dial() {
    tcp::socket socket(io);
    socket.connect(door->local());
    return socket;
  }
  // The handlers that ran.
  std::size_t run_for(std::chrono::milliseconds time) {
    io.restart();
    const auto ran = io.run_for(time);
    io.restart();
    return ran + io.poll();  // on a busy machine the time may be over before anything has run
  }
  // All that the server said before it closed.
  static std::string heard(tcp::socket& from) {
    std::string all;
    std::array<char, 100> chunk;
    boost::system::error_code ended;
    while (!ended)
      all.append(chunk.data(), from.read_some(boost::asio::buffer(chunk), ended));
    return all;
  }

  boost::asio::io_context io;
  std::vector<std::unique_ptr<byte_stream>> connected;
  std::optional<listener> door;
};

TEST_F(listener_test, tells_who_has_connected) {
  open(settings());
  const auto client = dial();
  ASSERT_TRUE(tests::run_until(io, [&] { return connected.size() == 1; }));
  EXPECT_EQ(connected[0]->peer().address, "127.0.0.1");
  EXPECT_EQ(connected[0]->peer().port, client.local_endpoint().port());
  EXPECT_EQ(connected[0]->peer().text(),
            "127.0.0.1:" + std::to_string(client.local_endpoint().port()));
}

TEST_F(listener_test, hands_over_sockets_that_neither_wait_nor_delay_nor_are_inherited) {
  open(settings());
  const auto client = dial();
  ASSERT_TRUE(tests::run_until(io, [&] { return connected.size() == 1; }));
  const int socket = connected[0]->descriptor();
  EXPECT_TRUE(::fcntl(socket, F_GETFL) & O_NONBLOCK);
  EXPECT_TRUE(::fcntl(socket, F_GETFD) & FD_CLOEXEC);
  int no_delay = 0;
  socklen_t bytes = sizeof no_delay;
  ::getsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &no_delay, &bytes);
  EXPECT_TRUE(no_delay);
}

TEST_F(listener_test, tells_the_crowd_of_a_client_to_go_until_one_of_them_leaves) {
  auto with = settings();
  const shared_number bound = 2;
  with.connections_per_client_max = bound;
  with.on_crowd = [](byte_stream& stream) {
    const std::string_view text = "too many";
    stream.write({&text, 1});
  };
  open(std::move(with));
  const auto first = dial();
  const auto second = dial();
  auto third = dial();
  ASSERT_TRUE(tests::run_until(io, [&] { return third.available() > 0; }));
  EXPECT_EQ(heard(third), "too many");
  EXPECT_EQ(connected.size(), 2U);
  connected.pop_back();
  const auto fourth = dial();
  EXPECT_TRUE(tests::run_until(io, [&] { return connected.size() == 2; }));
  bound.set(3);  // as a reload does
  const auto fifth = dial();
  EXPECT_TRUE(tests::run_until(io, [&] { return connected.size() == 3; }));
}

TEST_F(listener_test, closes_what_is_beyond_its_bound_without_a_word) {
  auto with = settings();
  with.connections_max = 1;
  open(std::move(with));
  const auto first = dial();
  ASSERT_TRUE(tests::run_until(io, [&] { return connected.size() == 1; }));
  auto second = dial();
  run_for(10ms);
  EXPECT_EQ(heard(second), "");
  connected[0]->give_place_back();
  const auto third = dial();
  EXPECT_TRUE(tests::run_until(io, [&] { return connected.size() == 2; }));
}

TEST_F(listener_test, rests_while_there_are_no_descriptors_and_goes_on_once_there_are) {
  open(settings());
  std::optional<few_descriptors> left(2);
  const auto first = dial();
  const auto waiting = dial();
  // The second waits in the kernel. Trying again and again would be thousands of handlers.
  EXPECT_LT(run_for(350ms), 20U);
  EXPECT_EQ(connected.size(), 0U);
  left.reset();
  EXPECT_TRUE(tests::run_until(io, [&] { return connected.size() == 2; }));
}

TEST_F(listener_test, listens_on_a_file_that_is_ready_before_anybody_can_connect) {
  const auto path = testing::TempDir() + "listener_test." + std::to_string(::getpid());
  using boost::asio::local::stream_protocol;
  door.emplace(io, settings());
  stream_protocol::socket early(io);
  boost::system::error_code refused;
  EXPECT_FALSE(door->open(path, [&] {
    early.connect(path, refused);
    return std::filesystem::is_socket(path);
  }));
  EXPECT_EQ(refused, boost::asio::error::connection_refused);
  door->start();
  stream_protocol::socket client(io);
  client.connect(path);
  ASSERT_TRUE(tests::run_until(io, [&] { return connected.size() == 1; }));
  EXPECT_EQ(connected[0]->peer().address, "");
  EXPECT_EQ(connected[0]->peer().text(), "@");
  std::filesystem::remove(path);
}

TEST_F(listener_test, says_why_it_cannot_listen) {
  open(settings());
  listener other(io, settings());
  EXPECT_EQ(other.open(door->local()), boost::asio::error::address_in_use);
}

TEST_F(listener_test, calls_nobody_once_it_is_gone) {
  open(settings());
  const auto client = dial();
  door.reset();
  run_for(10ms);
  EXPECT_EQ(connected.size(), 0U);
}

TEST_F(listener_test, may_be_closed_by_whom_it_tells) {
  auto with = settings();
  with.on_connected = [this](auto stream) {
    connected.push_back(std::move(stream));
    door.reset();
  };
  open(std::move(with));
  const auto first = dial();
  const auto second = dial();
  run_for(10ms);
  EXPECT_EQ(connected.size(), 1U);
}

}  // namespace
}  // namespace troupe::actors::net
