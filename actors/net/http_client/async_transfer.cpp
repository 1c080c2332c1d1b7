#include "actors/net/http_client/async_transfer.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>

#include "actors/runtime/outside.hpp"

namespace troupe::actors::http_client {

namespace {

// Owned by its pending handler.
class async_transfer : public std::enable_shared_from_this<async_transfer> {
 public:
  async_transfer(boost::asio::io_context& io, response_handler done)
      : ready_(io), done_(std::move(done)) {}
  ~async_transfer() { cancel(); }
  async_transfer(const async_transfer&) = delete;
  async_transfer& operator=(const async_transfer&) = delete;

  void start(request sent, transfer_options options) {
    auto started = transfer::start(std::move(sent), std::move(options));
    if (!started)
      return fail_later(started.error());
    transfer_ = *std::move(started);
    boost::system::error_code error;
    if (ready_.assign(transfer_->descriptor(), error))
      return fail_later({messages::errc::io, error.message()});
    wait();
  }

  void cancel() {
    if (ready_.is_open())
      ready_.release();  // the transfer closes it
    transfer_.reset();
    done_ = nullptr;
  }

 private:
  void fail_later(messages::failure why) {
    boost::asio::post(ready_.get_executor(),
                      [self = shared_from_this(), why = std::move(why)] { self->finish(why); });
  }

  void wait() {
    ready_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                      [self = shared_from_this()](const boost::system::error_code& error) {
                        self->on_ready(error);
                      });
  }

  void on_ready(const boost::system::error_code& error) {
    if (!transfer_)
      return;
    if (error)
      return finish(messages::failure{messages::errc::io, error.message()});
    if (auto outcome = transfer_->advance())
      return finish(*std::move(outcome));
    wait();
  }

  void finish(messages::result<response> outcome) {
    const auto done = std::move(done_);
    cancel();
    if (done)
      done(std::move(outcome));
  }

  boost::asio::posix::stream_descriptor ready_;
  response_handler done_;
  std::unique_ptr<transfer> transfer_;
};

}  // namespace

std::function<void()> send_async(boost::asio::io_context& io, request sent,
                                 transfer_options options, response_handler done) {
  const auto running = std::make_shared<async_transfer>(io, std::move(done));
  running->start(std::move(sent), std::move(options));
  return [weak = std::weak_ptr(running)] {
    if (const auto self = weak.lock())
      self->cancel();
  };
}

request request_until(std::chrono::steady_clock::time_point deadline) {
  using std::chrono::milliseconds;
  const auto left = std::clamp(std::chrono::ceil<milliseconds>(deadline - steady_now()),
                               milliseconds{1}, milliseconds{std::numeric_limits<int>::max()});
  return {.timeout = left, .connect_timeout = left, .stall_timeout = {}, .may_use_proxy = false};
}

bool has_expired(std::chrono::steady_clock::time_point deadline) {
  // libcurl rounds to milliseconds.
  return steady_now() + std::chrono::milliseconds{2} >= deadline;
}

}  // namespace troupe::actors::http_client
