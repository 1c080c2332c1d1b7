// Connects to one of a host's addresses, as Go's dialer does: the addresses of a family are tried
// in turn and share the time; the other family joins in after 300 ms, or as soon as the first has
// failed (RFC 6555).
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

namespace troupe::actors {

class dialer : public std::enable_shared_from_this<dialer> {
 public:
  using tcp = boost::asio::ip::tcp;
  using time_point = std::chrono::steady_clock::time_point;

  // `targets` is not empty.
  dialer(boost::asio::io_context& io, const std::vector<tcp::endpoint>& targets,
         time_point deadline);

  // The connected socket; none: see failed_at() and error(). Once.
  boost::asio::awaitable<std::optional<tcp::socket>> dial();

  // Ends it without a connection, soon.
  void abort();

  // Of the first address of all that was tried in vain.
  const tcp::endpoint& failed_at() const { return families_[0].failed_at; }
  const boost::system::error_code& error() const { return families_[0].error; }

 private:
  struct family {
    std::vector<tcp::endpoint> targets;
    std::shared_ptr<tcp::socket> socket;  // while it is being connected
    tcp::endpoint failed_at;
    boost::system::error_code error;
    bool is_done = false;
  };

  void start(family& one);
  static boost::asio::awaitable<void> try_in_turn(std::shared_ptr<dialer> self, family& one);
  boost::asio::awaitable<boost::system::error_code> try_one(family& one, std::size_t index);
  boost::asio::awaitable<void> news(std::chrono::nanoseconds limit);

  boost::asio::io_context* io_;
  time_point deadline_;
  std::array<family, 2> families_;  // that of the best address first
  std::optional<tcp::socket> connected_;
  boost::asio::steady_timer news_;
  bool is_over_ = false;
};

// What one of `left` addresses may take of the time that is left.
std::chrono::nanoseconds share_of_time(std::chrono::nanoseconds remaining, std::size_t left);

}  // namespace troupe::actors
