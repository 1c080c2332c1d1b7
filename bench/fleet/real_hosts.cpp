// A real host is an agent process, and blocking queries to its HTTP API.
#include <map>
#include <utility>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <fmt/format.h>

#include "bench/fleet/hosts.hpp"
#include "bench/fleet/mock_pool.hpp"
#include "bench/support/child_process.hpp"

namespace troupe::bench {
namespace {

// Repeats a blocking query until it is stopped.
class http_watch : public std::enable_shared_from_this<http_watch> {
 public:
  http_watch(fleet& all, boost::asio::ip::tcp::endpoint agent, int number)
      : all_(all),
        agent_(std::move(agent)),
        service_(all.service_to_watch(number)),
        is_popular_(number == 0),
        socket_(all.io),
        timer_(all.io) {
    ++all_.unconfirmed_watches;
  }

  void connect() { socket_.async_connect(agent_, then(&http_watch::send)); }

  void stop() {
    is_stopped_ = true;
    all_.unconfirmed_watches -= index_ == 0 ? 1 : 0;
    socket_.close();
    timer_.cancel();
  }

 private:
  // A failed step leads to an empty response.
  struct next_step {
    std::shared_ptr<http_watch> watch;
    void (http_watch::*step)();

    void operator()(const boost::system::error_code&, std::size_t = 0) const {
      if (!watch->is_stopped_)
        ((*watch).*step)();
    }
  };
  next_step then(void (http_watch::*step)()) { return {shared_from_this(), step}; }

  void send() {
    text_ = fmt::format(
        "GET /v1/health/service/{}?index={} HTTP/1.1\r\nHost: 127.0.0.1\r\n"
        "Connection: close\r\n\r\n",
        service_, index_);
    boost::asio::async_write(socket_, boost::asio::buffer(text_), then(&http_watch::receive));
  }

  void receive() {
    text_.clear();
    boost::asio::async_read(socket_, boost::asio::dynamic_buffer(text_),
                            then(&http_watch::on_response));
  }

  void on_response() {
    socket_.close();
    constexpr std::string_view header = "X-Consul-Index: ";
    const auto at = text_.find(header);
    if (!text_.starts_with("HTTP/1.1 200") || at == std::string::npos) {
      all_.failed += text_.empty() ? 0 : 1;  // else the agent is starting or stopping
      timer_.expires_after(std::chrono::seconds(1));
      return timer_.async_wait(then(&http_watch::connect));
    }
    const auto before = std::exchange(index_, std::stoull(text_.substr(at + header.size(), 20)));
    all_.unconfirmed_watches -= before == 0 ? 1 : 0;
    if (is_popular_)
      all_.on_popular_response(before, index_);
    connect();
  }

  fleet& all_;
  boost::asio::ip::tcp::endpoint agent_;
  std::string service_;
  bool is_popular_;
  std::string text_;
  boost::asio::ip::tcp::socket socket_;
  boost::asio::steady_timer timer_;
  std::uint64_t index_ = 0;
  bool is_stopped_ = false;
};

class real_hosts final : public hosts {
 public:
  real_hosts(fleet& all, std::string binary, std::filesystem::path home, std::string settings)
      : all_(all),
        binary_(std::move(binary)),
        home_(std::move(home)),
        settings_(std::move(settings)) {}

  void register_all() override {
    for (int number = 0; number < all_.size.agents; ++number)
      run(number);
  }
  void watch_all() override {
    for (int number = 0; number < all_.size.agents; ++number)
      watch(number);
  }

  void start(int number) override {
    run(number);
    watch(number);
  }
  void leave(int number) override {
    unwatch(number);
    processes_.at(number).terminate();
  }
  void kill(int number) override {
    unwatch(number);
    processes_.erase(number);
  }
  bool has_exited(int number) override { return processes_.at(number).has_exited(); }

 private:
  // The same instances as a simulated agent's, with TTL checks that outlast the run.
  std::string services_of(int number) const {
    std::string list;
    for (int n = 0; n < all_.size.instances; ++n) {
      const auto instance = number * all_.size.instances + n;
      list += fmt::format(
          R"({{ name = "{0}", id = "{0}-{1}", port = 80, tags = ["{2}", "v1"], )"
          R"(meta = {{ version = "1" }}, check = {{ ttl = "24h", status = "passing" }} }},)",
          all_.size.service_of(instance), instance,
          n == 0 ? identity_of_host(number).name : "blue");
    }
    return "services = [" + list + "]";
  }

  void run(int number) {
    const auto host = identity_of_host(number);
    std::vector<std::string> command{binary_,
                                     "agent",
                                     "-node=" + host.name,
                                     "-node-id=" + host.id,
                                     "-bind=" + host.address,
                                     "-client=" + host.address,
                                     "-data-dir=" + (home_ / host.name).string(),
                                     "-dns-port=-1",
                                     "-http-port=" + std::to_string(http_port_),
                                     "-serf-lan-port=" + std::to_string(gossip_port_),
                                     "-log-level=error",
                                     "-hcl=" + settings_,
                                     "-hcl=" + services_of(number)};
    for (const auto& server : all_.servers)
      command.push_back("-retry-join=127.0.0.1:" + std::to_string(server.gossip_port));
    processes_.erase(number);
    processes_.emplace(number, child::program(command));
  }

  void watch(int number) {
    const boost::asio::ip::tcp::endpoint agent(
        boost::asio::ip::make_address(identity_of_host(number).address), http_port_);
    all_.run_and_wait([&] {
      for (int n = 0; n < all_.size.watches; ++n)
        watches_[number].emplace_back(std::make_shared<http_watch>(all_, agent, n))->connect();
    });
  }

  void unwatch(int number) {
    all_.run_and_wait([&] {
      for (const auto& each : std::exchange(watches_[number], {}))
        each->stop();
    });
  }

  fleet& all_;
  std::string binary_;
  std::filesystem::path home_;
  std::string settings_;
  std::uint16_t http_port_ = static_cast<std::uint16_t>(free_port());
  int gossip_port_ = free_port();
  std::map<int, child> processes_;
  std::map<int, std::vector<std::shared_ptr<http_watch>>> watches_;
};

}  // namespace

std::unique_ptr<hosts> make_real_hosts(fleet& all, const std::string& binary,
                                       const std::filesystem::path& home,
                                       const std::string& settings) {
  return std::make_unique<real_hosts>(all, binary, home, settings);
}

}  // namespace troupe::bench
