#include "bench/watchers.hpp"

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <span>
#include <vector>

#include <sys/epoll.h>
#include <unistd.h>

#include "bench/kept_connection.hpp"
#include "bench/load_client.hpp"
#include "bench/yardsticks.hpp"

namespace troupe::bench {

namespace {

constexpr int rounds = 5;

std::uint64_t index_in(const std::string& answer) {
  return std::strtoull(answer.c_str() + answer.find("X-Consul-Index: ") + 16, nullptr, 10);
}

void wait_until_idle(const child& agent) {
  for (double before = -1; agent.cpu_seconds() - before > 0.01; usleep(300'000))
    before = agent.cpu_seconds();
}

void receive_news(int poll, int watchers, std::uint64_t after) {
  std::vector<epoll_event> events(1024);
  for (int told = 0; told < watchers;) {
    const int ready = epoll_wait(poll, events.data(), static_cast<int>(events.size()), 60'000);
    if (ready <= 0)
      give_up("a watcher was not told within a minute");
    for (const auto& event : std::span(events).first(static_cast<std::size_t>(ready))) {
      if (index_in(static_cast<kept_connection*>(event.data.ptr)->receive()) <= after)
        give_up("a watcher was told nothing new");
    }
    told += ready;
  }
}

}  // namespace

watch_report watch(const child& agent, const watch_options& options) {
  const kept_connection changer(options.port);
  const int poll = epoll_create1(0);
  std::deque<kept_connection> all;
  for (int i = 0; i < options.watchers; ++i) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &all.emplace_back(options.port)}};
    epoll_ctl(poll, EPOLL_CTL_ADD, all.back().descriptor(), &event);
  }
  std::vector<double> told_ms;
  std::vector<double> cpu_us;
  for (int round = 0; round < rounds; ++round) {
    const auto index = index_in(changer.ask(http_request("GET", options.target)));
    const auto request = http_request("GET", options.target + "index=" + std::to_string(index));
    for (const auto& each : all)
      each.send(request);
    wait_until_idle(agent);
    const auto cpu = agent.cpu_seconds();
    const auto began = std::chrono::steady_clock::now();
    changer.send(options.change(round));
    receive_news(poll, options.watchers, index);
    told_ms.push_back(ms_since(began));
    cpu_us.push_back((agent.cpu_seconds() - cpu) * 1e6 / options.watchers);
    changer.receive();
  }
  close(poll);
  return {median(told_ms), median(cpu_us)};
}

}  // namespace troupe::bench
