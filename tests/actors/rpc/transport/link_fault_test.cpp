// Links to nodes that die, stop or are none: real processes and raw sockets.
#include <csignal>
#include <cstdio>
#include <future>

#include <arpa/inet.h>
#include <caf/send.hpp>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actors/rpc/transport/greeting.hpp"
#include "messages/failure_text.hpp"
#include "tests/actors/rpc/transport/link_world.hpp"
#include "tests/paths.hpp"

namespace troupe::tests {

namespace {

using steady = std::chrono::steady_clock;

// A node in a process of its own.
class other_process {
 public:
  explicit other_process(std::string id, std::uint16_t port = 0) : id_(std::move(id)) {
    int in[2];
    int out[2];
    m::ensure(pipe(in) == 0 && pipe(out) == 0);
    process_ = fork();
    if (process_ == 0) {
      dup2(in[0], STDIN_FILENO);
      dup2(out[1], STDOUT_FILENO);
      for (int other = 3; other < 256; ++other)
        ::close(other);
      execl(LINK_NODE, LINK_NODE, id_.c_str(), std::to_string(port).c_str(), nullptr);
      _exit(127);
    }
    ::close(in[0]);
    ::close(out[1]);
    input_ = in[1];
    FILE* said = fdopen(out[0], "r");
    int number = 0;
    m::ensure(std::fscanf(said, "port %d", &number) == 1);
    std::fclose(said);
    port_ = static_cast<std::uint16_t>(number);
  }
  ~other_process() { end(SIGKILL); }
  other_process(const other_process&) = delete;
  other_process& operator=(const other_process&) = delete;

  // Returns once it has stopped.
  void stop() const {
    int status = 0;
    kill(process_, SIGSTOP);
    m::ensure(waitpid(process_, &status, WUNTRACED) == process_ && WIFSTOPPED(status));
  }
  void go_on() const { kill(process_, SIGCONT); }
  void end(int number) {
    if (process_ == 0)
      return;
    kill(process_, number);
    waitpid(process_, nullptr, 0);
    ::close(input_);
    process_ = 0;
  }
  std::uint16_t port() const { return port_; }
  m::KnownServer as_known() const { return known_server(id_, port_); }

 private:
  std::string id_;
  pid_t process_ = 0;
  int input_ = -1;
  std::uint16_t port_ = 0;
};

class raw_socket {
 public:
  raw_socket() : descriptor_(::socket(AF_INET, SOCK_STREAM, 0)) {}
  ~raw_socket() { ::close(descriptor_); }
  raw_socket(const raw_socket&) = delete;
  raw_socket& operator=(const raw_socket&) = delete;

  static sockaddr_in at(std::uint16_t port) {
    sockaddr_in where{};
    where.sin_family = AF_INET;
    where.sin_port = htons(port);
    where.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return where;
  }
  // A listener that accepts nobody, its backlog full: who connects to it hears nothing.
  std::uint16_t be_a_black_hole(std::vector<std::unique_ptr<raw_socket>>& fill) {
    auto where = at(0);
    m::ensure(::bind(descriptor_, reinterpret_cast<sockaddr*>(&where), sizeof(where)) == 0);
    m::ensure(::listen(descriptor_, 0) == 0);
    socklen_t bytes = sizeof(where);
    getsockname(descriptor_, reinterpret_cast<sockaddr*>(&where), &bytes);
    for (int i = 0; i < 4; ++i) {
      fill.push_back(std::make_unique<raw_socket>());
      give_up_soon(fill.back()->descriptor_);
      (void)::connect(fill.back()->descriptor_, reinterpret_cast<sockaddr*>(&where), sizeof(where));
    }
    return ntohs(where.sin_port);
  }
  void connect(std::uint16_t port) {
    auto where = at(port);
    m::ensure(::connect(descriptor_, reinterpret_cast<sockaddr*>(&where), sizeof(where)) == 0);
    const timeval time{10, 0};
    setsockopt(descriptor_, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time));
  }
  void say(const std::string& bytes) const {
    (void)!::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  // Reads until the other side hangs up; false: it does not.
  bool is_hung_up() const {
    char room[4096];
    for (;;) {
      const auto bytes = ::recv(descriptor_, room, sizeof(room), 0);
      if (bytes <= 0)
        return bytes == 0 || errno == ECONNRESET;
    }
  }
  // Waits for the answer to a greeting.
  bool is_greeted() const {
    char room[4096];
    return ::recv(descriptor_, room, sizeof(room), 0) > 0;
  }

 private:
  static void give_up_soon(int descriptor);
  int descriptor_;
};

void raw_socket::give_up_soon(int descriptor) {
  const timeval time{0, 1000};
  setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof(time));
}

std::string a_greeting(const std::string& process = "y") {
  m::LinkGreeting greeting;
  greeting.set_protocol(link::link_protocol);
  greeting.set_node_id("x");
  greeting.set_process(process);
  return link::frame_greeting(greeting);
}

// A request that waited for the failing link would take 750 ms or more.
constexpr auto unharmed_wait_max = 500ms;

// The longest that one request to `id` took while `until` did not hold yet.
std::chrono::milliseconds longest_wait(test_node& from, const std::string& id,
                                       const std::function<bool()>& until) {
  auto longest = std::chrono::milliseconds{0};
  const auto deadline = steady::now() + patience;
  while (!until() && steady::now() < deadline) {
    const auto begun = steady::now();
    EXPECT_TRUE(from.get(id, "x"));
    longest = std::max(
        longest, std::chrono::duration_cast<std::chrono::milliseconds>(steady::now() - begun));
  }
  return longest;
}

TEST(link_faults, a_killed_node_is_noticed_at_once_and_found_again_on_its_port) {
  test_node a({.id = "a", .links = {}});
  auto b = std::make_unique<other_process>("b");
  const auto port = b->port();
  a.knows({b->as_known()});
  ASSERT_TRUE(a.get("b", "x"));
  auto waiting = std::async(std::launch::async, [&] { return a.get("b", "silent"); });
  ASSERT_TRUE(eventually([&] { return a.status_to("b").in_flight() == 1; }));
  const auto begun = steady::now();
  b->end(SIGKILL);
  const auto lost = waiting.get();
  EXPECT_LT(steady::now() - begun, 500ms);
  ASSERT_FALSE(lost);
  EXPECT_EQ(m::text_of(lost.error()), "rpc error making call: EOF");
  b = std::make_unique<other_process>("b", port);
  EXPECT_TRUE(eventually([&] { return a.get("b", "x").has_value(); }));
}

TEST(link_faults, a_stopped_node_is_dropped_within_about_a_second_and_the_next_link_unharmed) {
  test_node a({.id = "a", .links = {}});
  const other_process stopped("b");
  const other_process healthy("c");
  a.knows({stopped.as_known(), healthy.as_known()});
  ASSERT_TRUE(a.get("b", "x"));
  ASSERT_TRUE(a.get("c", "x"));
  stopped.stop();
  const auto begun = steady::now();
  auto waiting = std::async(std::launch::async, [&] { return a.get("b", "x"); });
  const auto longest = longest_wait(a, "c", [&] { return a.status_to("b").state() != "up"; });
  const auto noticed = steady::now() - begun;
  EXPECT_FALSE(waiting.get());
  EXPECT_LT(noticed, 1500ms);
  EXPECT_GT(noticed, 500ms);
  EXPECT_LT(longest, unharmed_wait_max);
  EXPECT_EQ(a.status_to("c").losses(), 0U);
  stopped.go_on();
  EXPECT_TRUE(eventually([&] { return a.get("b", "x").has_value(); }));
}

TEST(link_faults, raft_messages_to_a_stopped_node_cost_bounded_memory) {
  test_node a({.id = "a", .links = {}});
  const other_process stopped("b");
  a.knows({stopped.as_known()});
  ASSERT_TRUE(a.ask<m::ReadIndexReply>(a.to("b").raft_peer, m::ReadIndexQuery()));
  stopped.stop();
  [[maybe_unused]] const auto before = resident_megabytes();
  const auto send = link::raft_sender(a.directory());
  for (int i = 0; i < 500; ++i) {
    m::RaftMessage message;
    message.set_to("b");
    message.mutable_append_entries()->add_entries()->set_data(std::string(1 << 20, 'x'));
    send(std::move(message));
    a.statuses();  // so that what piles up is the link's, not its mailbox
  }
#ifndef TROUPE_SANITIZE  // whose allocators hold back what is freed
  EXPECT_LT(resident_megabytes() - before, 150);
#endif
  EXPECT_GT(a.raft_status_to("b").one_way_dropped(), 300U);
  stopped.go_on();
}

TEST(link_faults, a_black_hole_harms_nobody_else) {
  std::vector<std::unique_ptr<raw_socket>> fill;
  raw_socket hole;
  const auto port = hole.be_a_black_hole(fill);
  test_node a({.id = "a", .links = {}});
  const other_process healthy("c");
  a.knows({known_server("hole", port), healthy.as_known()});
  const auto begun = steady::now();
  auto swallowed = std::async(std::launch::async, [&] { return a.get("hole", "x"); });
  const auto longest =
      longest_wait(a, "c", [&] { return swallowed.wait_for(0s) == std::future_status::ready; });
  const auto answer = swallowed.get();
  ASSERT_FALSE(answer);
  EXPECT_NE(answer.error().detail.find("i/o timeout"), std::string::npos) << answer.error().detail;
  EXPECT_LT(steady::now() - begun, 2s);
  EXPECT_LT(longest, unharmed_wait_max);
}

TEST(link_faults, what_is_not_ours_is_hung_up_on) {
  link::link_options options;
  options.greeting_timeout = 300ms;
  test_node b({.id = "b", .links = options});
  raw_socket garbage;
  garbage.connect(b.port());
  garbage.say("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(garbage.is_hung_up());
  raw_socket silent;
  silent.connect(b.port());
  EXPECT_TRUE(silent.is_hung_up());
  raw_socket half;
  half.connect(b.port());
  half.say(a_greeting().substr(0, 10));
  EXPECT_TRUE(half.is_hung_up());
  EXPECT_TRUE(eventually([&] { return b.statuses().inbound_refused() == 3; }));

  test_node a({.id = "a", .links = {}});
  a.knows({b.as_known()});
  EXPECT_TRUE(a.get("b", "x"));
}

TEST(link_faults, a_server_does_not_wait_behind_queued_handshakes) {
  link::link_options options;
  options.greeting_timeout = 1min;
  test_node b({.id = "b", .links = options});
  // The queue needs four seconds for these, which is more than a dial may take.
  std::vector<raw_socket> silent(256);
  for (auto& each : silent)
    each.connect(b.port());
  test_node a({.id = "a", .links = {}});
  b.knows({a.as_known()});
  a.knows({b.as_known()});
  EXPECT_TRUE(a.get("b", "x"));
}

TEST(link_faults, a_frame_that_claims_a_gigabyte_costs_the_connection_and_no_memory) {
  test_node b({.id = "b", .links = {}});
  const auto before = resident_megabytes();
  raw_socket liar;
  liar.connect(b.port());
  liar.say(a_greeting());
  ASSERT_TRUE(liar.is_greeted());
  liar.say(std::string("\x60\0\0\0", 4));  // 1.5 GB
  EXPECT_TRUE(liar.is_hung_up());
  EXPECT_LT(resident_megabytes() - before, 20);
}

TEST(link_faults, frames_that_claim_to_be_large_cost_no_memory_before_they_are) {
  test_node b({.id = "b", .links = {}});
  const auto before = resident_megabytes();
  std::vector<std::unique_ptr<raw_socket>> liars;
  for (int i = 0; i < 20; ++i) {
    liars.push_back(std::make_unique<raw_socket>());
    liars.back()->connect(b.port());
    liars.back()->say(a_greeting(std::to_string(i)));
    ASSERT_TRUE(liars.back()->is_greeted());
    liars.back()->say(std::string("\3\xff\xff\xff", 4));  // 64 MB
  }
  EXPECT_TRUE(eventually([&] { return b.statuses().inbound() == 20; }));
  EXPECT_LT(resident_megabytes() - before, 40);
}

TEST(link_faults, one_that_says_who_it_is_and_then_nothing_is_hung_up_on) {
  link::link_options options;
  options.greeting_timeout = 300ms;
  test_node b({.id = "b", .links = options});
  raw_socket silent;
  silent.connect(b.port());
  silent.say(a_greeting());
  EXPECT_TRUE(silent.is_hung_up());
  EXPECT_TRUE(eventually([&] { return b.statuses().inbound() == 0; }));
}

TEST(link_faults, a_thousand_reconnects_leave_memory_and_descriptors_as_they_were) {
  test_node a({.id = "a", .links = {}});
  const other_process b("b");
  const auto reconnect = [&] {
    a.knows({});
    a.knows({b.as_known()});
    EXPECT_TRUE(eventually([&] { return a.get("b", "x").has_value(); }));
  };
  // As many as stand at any time: a connection is kept for a second after its end.
  for (int i = 0; i < 1000; ++i)
    reconnect();
  ASSERT_TRUE(eventually([] { return open_descriptors() < 40; }));
  const auto descriptors = open_descriptors();
  const auto megabytes = heap_megabytes();
  for (int i = 0; i < 1000; ++i)
    reconnect();
  EXPECT_TRUE(eventually([&] { return open_descriptors() <= descriptors + 2; }))
      << open_descriptors() << " after " << descriptors;
  EXPECT_TRUE(eventually([&] { return heap_megabytes() - megabytes < 0.5; }))
      << heap_megabytes() << " after " << megabytes;
}

}  // namespace

}  // namespace troupe::tests
