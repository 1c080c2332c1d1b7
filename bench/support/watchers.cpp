#include "bench/support/watchers.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <span>
#include <vector>

#include <arpa/inet.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/support/kept_connection.hpp"
#include "bench/support/load_client.hpp"
#include "bench/support/yardsticks.hpp"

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
      give_up("a watcher was not notified within a minute");
    for (const auto& event : std::span(events).first(static_cast<std::size_t>(ready))) {
      if (index_in(static_cast<kept_connection*>(event.data.ptr)->receive()) <= after)
        give_up("a watcher received an unchanged result");
    }
    told += ready;
  }
}

// It knows what watch() does, in which order.
void serve_barely(int listener, int watchers, std::size_t answer_bytes) {
  const auto answer_of = [&](int index) {
    constexpr std::size_t head_bytes = 60;
    const std::string body(answer_bytes - head_bytes, 'x');
    return "HTTP/1.1 200 OK\r\nX-Consul-Index: " + std::to_string(index) +
           "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  };
  std::array<char, 4096> request{};
  const auto hear = [&](int from) { recv(from, request.data(), request.size(), 0); };
  const auto say = [](int to, const std::string& text) { send(to, text.data(), text.size(), 0); };
  const int changer = accept(listener, nullptr, nullptr);
  std::vector<int> all(static_cast<std::size_t>(watchers));
  for (int& each : all)
    each = accept(listener, nullptr, nullptr);
  for (int index = 1; index <= rounds; ++index) {
    hear(changer);
    say(changer, answer_of(index));
    for (const int each : all)
      hear(each);
    hear(changer);
    const auto news = answer_of(index + 1);
    say(changer, news);
    for (const int each : all)
      say(each, news);
  }
  hear(changer);  // its end: until then this process is measured
}

}  // namespace

watch_report watch_bare_server(int watchers, std::size_t answer_bytes) {
  const int port = free_port();
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  const auto address = loopback(port);
  if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      listen(listener, watchers) != 0)
    give_up("no free port for the baseline server");
  const auto server = child::function([&] { serve_barely(listener, watchers, answer_bytes); });
  close(listener);
  return watch(server, {port, watchers, "/?", [](int) { return http_request("PUT", "/"); }});
}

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
  std::string current;
  for (int round = 0; round < rounds; ++round) {
    current = changer.ask(http_request("GET", options.target));
    const auto index = index_in(current);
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
  return {median(told_ms), median(cpu_us), current.size()};
}

}  // namespace troupe::bench
