// A mock pool that a script controls.
#include <cstdio>
#include <future>
#include <iostream>
#include <thread>

#include <boost/asio/post.hpp>

#include "bench/fleet/mock_pool.hpp"
#include "bench/support/usage.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {
namespace {

void run_pool_command(mock_pool& pool, const std::string& command, int number,
                      const mock_pool::handler& done) {
  if (command == "populate")
    return pool.populate(number, done);
  if (command == "drain")
    return pool.drain(done);
  if (command == "join")
    pool.join(number);
  else if (command == "join-server")
    pool.join_through_servers(number, [] {});
  else if (command == "leave")
    pool.leave(number);
  else if (command == "fail")
    pool.fail(number);
  else if (command != "describe")
    give_up("unknown command " + command);
  done();
}

}  // namespace
}  // namespace troupe::bench

int main(int argc, char** argv) {
  using namespace troupe::bench;
  check_arguments(
      argc, argv, "n",
      "mock_pool [PORT]\n\n"
      "Simulated gossip members for the server at 127.0.0.1:PORT (8301). bench/member_events runs\n"
      "it. Each line of its input is a command and a number: first populate COUNT, then drain 0,\n"
      "or join, join-server, leave, fail or describe MEMBER. It responds to each with a line that\n"
      "holds the name, ID and address of that member.");
  boost::asio::io_context io{1};
  mock_pool pool(io, {static_cast<std::uint16_t>(argc > 1 ? std::atoi(argv[1]) : 8301)}, {});
  std::thread network([&io] { io.run(); });
  std::string command;
  for (int number = 0; std::cin >> command >> number;) {
    const auto done = std::make_shared<std::promise<void>>();
    auto finished = done->get_future();
    boost::asio::post(io, [&pool, command, number, done] {
      run_pool_command(pool, command, number, [done] { done->set_value(); });
    });
    if (finished.wait_for(std::chrono::minutes(2)) != std::future_status::ready)
      give_up("the server did not respond to " + command);
    const auto host = identity_of_host(number);
    std::printf("%s %s %s\n", host.name.c_str(), host.id.c_str(), host.address.c_str());
    std::fflush(stdout);
  }
  io.stop();
  network.join();
}
