#include "actors/health_prober/probes/dialer.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/error.hpp>

#include "actors/health_prober/probes/byte_stream.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using boost::system::error_code;

namespace {

constexpr std::chrono::nanoseconds other_family_delay = 300ms;
constexpr std::chrono::nanoseconds address_time_min = 2s;  // taken from those behind it

}  // namespace

std::chrono::nanoseconds share_of_time(std::chrono::nanoseconds remaining, std::size_t left) {
  const auto share = remaining / static_cast<std::int64_t>(left);
  return std::min(remaining, std::max(share, address_time_min));
}

dialer::dialer(asio::io_context& io, const std::vector<tcp::endpoint>& targets, time_point deadline)
    : io_(&io), deadline_(deadline), news_(io) {
  for (const auto& target : targets)
    families_[target.protocol() == targets.front().protocol() ? 0 : 1].targets.push_back(target);
}

asio::awaitable<std::optional<dialer::tcp::socket>> dialer::dial() {
  const auto self = shared_from_this();
  auto& [first, other] = families_;
  start(first);
  if (!other.targets.empty()) {
    if (!is_over_ && !first.is_done)
      co_await news(other_family_delay);
    if (!is_over_)
      start(other);
  }
  while (!is_over_ && !(first.is_done && (other.is_done || other.targets.empty())))
    co_await news(std::chrono::nanoseconds::max());
  abort();
  co_return std::move(connected_);
}

void dialer::abort() {
  is_over_ = true;
  for (auto& one : families_) {
    error_code ignored;
    if (one.socket)
      one.socket->close(ignored);
  }
  news_.cancel();
}

void dialer::start(family& one) {
  asio::co_spawn(*io_, try_in_turn(shared_from_this(), one), asio::detached);
}

asio::awaitable<void> dialer::try_in_turn(std::shared_ptr<dialer> self, family& one) {
  for (std::size_t i = 0; i < one.targets.size() && !self->is_over_; ++i) {
    const auto error = co_await self->try_one(one, i);
    if (!error && !self->is_over_) {
      self->connected_ = std::move(*one.socket);
      self->is_over_ = true;
    } else if (i == 0) {
      one.failed_at = one.targets[i];
      one.error = error;
    }
    one.socket.reset();
  }
  one.is_done = true;
  self->news_.cancel();
}

asio::awaitable<error_code> dialer::try_one(family& one, std::size_t index) {
  const auto& target = one.targets[index];
  error_code error;
  const auto socket = std::make_shared<tcp::socket>(*io_);
  one.socket = socket;
  socket->open(target.protocol(), error);
  if (error)
    co_return error;
  asio::steady_timer limit(*io_);
  limit.expires_after(share_of_time(deadline_ - steady_now(), one.targets.size() - index));
  limit.async_wait([socket](const error_code& cancelled) {
    error_code ignored;
    if (!cancelled)
      socket->close(ignored);
  });
  std::tie(error) = co_await socket->async_connect(target, as_result);
  limit.cancel();
  if (!socket->is_open())
    error = asio::error::timed_out;
  co_return error;
}

// Until something has happened, or the limit.
asio::awaitable<void> dialer::news(std::chrono::nanoseconds limit) {
  if (limit == std::chrono::nanoseconds::max())
    news_.expires_at(time_point::max());
  else
    news_.expires_after(limit);
  co_await news_.async_wait(as_result);
}

}  // namespace troupe::actors
