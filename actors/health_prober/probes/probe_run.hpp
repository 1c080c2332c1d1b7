// One run of a probe: its deadline, and what it holds open, so that the deadline or a cancel can
// end it at any moment. The coroutine that does the run shares it and finds its operations aborted.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "actors/health_prober/check_result.hpp"
#include "actors/health_prober/probes/byte_stream.hpp"
#include "actors/health_prober/probes/probe_environment.hpp"
#include "actors/system/target_url.hpp"

namespace troupe::actors {

class probe_run : public std::enable_shared_from_this<probe_run> {
 public:
  using done_function = std::function<void(check_result)>;
  using tcp = boost::asio::ip::tcp;

  probe_run(probe_environment& environment, std::chrono::nanoseconds timeout);

  // Runs the coroutine; `done` gets its result unless the run is abandoned before.
  static void launch(const std::shared_ptr<probe_run>& run,
                     boost::asio::awaitable<check_result> work, done_function done);

  // The result will not be asked for.
  void abandon();

  bool timed_out() const { return timed_out_; }
  bool is_over() const { return timed_out_ || abandoned_; }
  probe_environment& environment() { return *environment_; }
  tcp::socket& socket() { return socket_; }
  const std::string& peer() const { return peer_; }  // "address:port" that the socket leads to

  // What the deadline and abandon() do beyond closing the socket; must not throw.
  void on_abort(std::function<void()> action) { on_abort_ = std::move(action); }

  // Addresses of the host; `error` in Go's words if there are none.
  struct addresses {
    std::vector<boost::asio::ip::address> list;
    std::string error;
  };
  // `network`, for the error's text, is a literal.
  boost::asio::awaitable<addresses> resolve(std::string host, std::string_view network);

  // Connects the socket. Returns "" or what went wrong, in Go's words.
  boost::asio::awaitable<std::string> dial(host_and_port peer);

 private:
  void abort();

  probe_environment* environment_;
  boost::asio::steady_timer deadline_;
  boost::asio::steady_timer looked_up_;
  found_addresses found_;
  tcp::socket socket_;
  std::string peer_;
  std::function<void()> on_abort_;
  bool timed_out_ = false;
  bool abandoned_ = false;
  bool could_not_dial_ = false;
};

}  // namespace troupe::actors
