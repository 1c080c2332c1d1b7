#include "bench/overload/open_load.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <list>
#include <string_view>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

namespace {

using load_clock = std::chrono::steady_clock;

std::uint64_t header_number(std::string_view head, std::string_view name) {
  const auto found = head.find(name);
  return found == std::string_view::npos ? 0
                                         : std::strtoull(&head[found + name.size()], nullptr, 10);
}

class open_load {
 public:
  explicit open_load(const std::vector<request_stream>& streams) : poll_(epoll_create1(0)) {
    for (const auto& each : streams)
      streams_.push_back({.plan = &each});
  }
  ~open_load() {
    for (const auto& each : clients_)
      close(each.descriptor);
    close(poll_);
  }
  open_load(const open_load&) = delete;
  open_load& operator=(const open_load&) = delete;

  std::vector<stream_report> run(double seconds, const std::function<void()>& tick) {
    const auto began = load_clock::now();
    std::array<epoll_event, 256> events{};
    double next_tick = 0;
    for (double now = 0; now < seconds;) {
      for (auto& each : streams_)
        start_due(each, now);
      const int ready = epoll_wait(poll_, events.data(), events.size(), 2);
      for (int n = 0; n < ready; ++n)
        on_ready(*static_cast<client*>(events[n].data.ptr));
      now = ms_since(began) / 1000;
      if (tick && now >= next_tick) {
        tick();
        next_tick = now + 0.1;
      }
    }
    std::vector<stream_report> reports;
    for (auto& each : streams_) {
      each.report.served.seconds = seconds;
      reports.emplace_back().add(each.report);
    }
    return reports;
  }

 private:
  struct client;
  struct stream {
    const request_stream* plan = nullptr;
    std::vector<client*> idle{};
    std::size_t connections = 0;
    std::uint64_t index = 0;
    stream_report report{};
  };
  struct client {
    stream* of = nullptr;
    int descriptor = -1;
    std::string unsent{};
    std::string head{};
    std::size_t body_left = 0;
    bool has_head = false;
    load_clock::time_point asked{};
  };

  void start_due(stream& of, double now) {
    const auto& plan = *of.plan;
    while (plan.rate == 0 || static_cast<double>(of.report.sent) < now * plan.rate) {
      if (of.idle.empty() && of.connections == plan.connections_max)
        return;
      auto& next = of.idle.empty() ? open_connection(of) : *of.idle.back();
      if (!of.idle.empty())
        of.idle.pop_back();
      next.unsent = plan.request(of.report.sent++, of.index);
      next.asked = load_clock::now();
      send_more(next);
    }
  }

  client& open_connection(stream& of) {
    auto& made =
        clients_.emplace_back(client{&of, socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)});
    const int on = 1;
    setsockopt(made.descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    setsockopt(made.descriptor, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
    auto from = loopback(0);
    from.sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + of.plan->source);
    const auto to = loopback(of.plan->port);
    if (bind(made.descriptor, reinterpret_cast<const sockaddr*>(&from), sizeof(from)) != 0 ||
        (connect(made.descriptor, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) != 0 &&
         errno != EINPROGRESS))
      give_up("cannot open connection " + std::to_string(clients_.size()) + "; see ulimit -n");
    epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLET, .data = {.ptr = &made}};
    epoll_ctl(poll_, EPOLL_CTL_ADD, made.descriptor, &event);
    ++of.connections;
    return made;
  }

  static void send_more(client& one) {
    if (one.unsent.empty())
      return;
    const auto sent = send(one.descriptor, one.unsent.data(), one.unsent.size(), MSG_NOSIGNAL);
    one.unsent.erase(0, std::max<ssize_t>(sent, 0));
  }

  // A body is discarded in the kernel, which leaves the servers more of the machine.
  void on_ready(client& one) {
    send_more(one);
    for (;;) {
      std::array<char, 2048> buffer;  // NOLINT(*-member-init): recv() fills it
      const auto got = one.has_head ? recv(one.descriptor, nullptr, one.body_left, MSG_TRUNC)
                                    : recv(one.descriptor, buffer.data(), buffer.size(), 0);
      if (got < 0 && errno == EAGAIN)
        return;
      if (got <= 0)
        return on_closed(one);
      if (one.has_head)
        one.body_left -= got;
      else
        read_head(one, {buffer.data(), static_cast<std::size_t>(got)});
      if (one.has_head && one.body_left == 0)
        return on_response(one);
    }
  }

  static void read_head(client& one, std::string_view bytes) {
    one.head += bytes;
    const auto end = one.head.find("\r\n\r\n");
    one.has_head = end != std::string::npos;
    if (one.has_head)
      one.body_left = end + 4 + header_number(one.head, "Content-Length: ") - one.head.size();
  }

  static void on_response(client& one) {
    auto& report = one.of->report;
    const auto status = header_number(one.head, "HTTP/1.1 ");
    if (status == 200) {
      ++report.served.answers;
      report.served.latencies_us.push_back(static_cast<std::uint32_t>(ms_since(one.asked) * 1000));
      one.of->index = std::max(one.of->index, header_number(one.head, "X-Consul-Index: "));
    } else if ((status == 429 || status == 503) && header_number(one.head, "Retry-After: ") > 0) {
      ++report.shed;
    } else if (report.failed++ == 0) {
      report.first_failure =
          std::to_string(status) + " " + one.head.substr(one.head.find("\r\n\r\n") + 4);
    }
    one.head.clear();
    one.has_head = false;
    one.of->idle.push_back(&one);
  }

  static void on_closed(client& one) {
    if (std::erase(one.of->idle, &one) == 0 && one.of->report.failed++ == 0)
      one.of->report.first_failure = "the connection was closed";
    --one.of->connections;
    close(std::exchange(one.descriptor, -1));
  }

  int poll_;
  std::list<stream> streams_;
  std::list<client> clients_;
};

}  // namespace

void stream_report::add(const stream_report& other) {
  served.answers += other.served.answers;
  served.seconds = other.served.seconds;
  const auto& more = other.served.latencies_us;
  served.latencies_us.insert(served.latencies_us.end(), more.begin(), more.end());
  std::ranges::sort(served.latencies_us);
  sent += other.sent;
  shed += other.shed;
  failed += other.failed;
  if (first_failure.empty())
    first_failure = other.first_failure;
}

std::vector<stream_report> run_streams(const std::vector<request_stream>& streams, double seconds,
                                       const std::function<void()>& tick) {
  return open_load(streams).run(seconds, tick);
}

}  // namespace troupe::bench
