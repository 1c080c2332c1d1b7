#include "actors/net/client_hello.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <tuple>
#include <utility>

#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <sys/socket.h>

#include "actors/runtime/isolation.hpp"

namespace troupe::actors::net {

namespace {

class peeker : public std::enable_shared_from_this<peeker> {
 public:
  using handler = std::function<void(connected_socket, const first_bytes&)>;

  peeker(boost::asio::io_context& io, connected_socket socket, handler then)
      : socket_(std::move(socket)),
        events_(io),
        deadline_(io),
        pause_(io),
        then_(std::move(then)) {}
  peeker(const peeker&) = delete;
  peeker& operator=(const peeker&) = delete;
  ~peeker() { release(); }

  void start(std::chrono::seconds timeout) {
    error_code ignored;  // the wait reports it
    std::ignore = events_.assign(socket_.descriptor(), ignored);
    deadline_.expires_after(timeout);
    deadline_.async_wait([weak = weak_from_this()](const error_code& why) {
      if (const auto self = weak.lock(); self && !why)
        self->release();
    });
    events_.async_wait(events::wait_read,
                       [self = shared_from_this()](const error_code& /*why*/) { self->peek(); });
  }

 private:
  using error_code = boost::system::error_code;
  using events =
      boost::asio::posix::basic_stream_descriptor<boost::asio::io_context::executor_type>;

  void release() {
    if (events_.is_open())
      events_.release();
  }

  void peek() {
    if (!events_.is_open())
      return;
    std::optional<hello_status> status;
    const auto read = [&] { status = peek_client_hello(socket_.descriptor(), hello_); };
    if (!completes(fault_area::grpc, "a ClientHello", read) || !status)
      return;
    if (status != hello_status::incomplete) {
      release();
      return then_(std::move(socket_), {hello_.received().front(), hello_.server_name()});
    }
    // The socket stays readable, so waiting for it would spin.
    constexpr std::chrono::milliseconds pause_max{250};
    pause_length_ = std::min(2 * pause_length_, pause_max);
    pause_.expires_after(pause_length_);
    pause_.async_wait([self = shared_from_this()](const error_code& /*why*/) { self->peek(); });
  }

  connected_socket socket_;
  events events_;  // closed: timed out or done
  boost::asio::steady_timer deadline_;
  boost::asio::steady_timer pause_;
  std::chrono::milliseconds pause_length_{1};
  client_hello_reader hello_;
  handler then_;
};

}  // namespace

std::optional<hello_status> peek_client_hello(int descriptor, client_hello_reader& hello) {
  // With the header of the record that makes it too large.
  std::array<char, client_hello_bytes_max + 5> bytes{};
  const auto size = ::recv(descriptor, bytes.data(), bytes.size(), MSG_PEEK);
  if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR))
    return std::nullopt;
  const std::string_view all(bytes.data(), std::max<ssize_t>(size, 0));
  return hello.feed(all.substr(std::min(all.size(), hello.received().size())));
}

void peek_first_bytes(boost::asio::io_context& io, connected_socket socket,
                      std::chrono::seconds timeout,
                      std::function<void(connected_socket, const first_bytes&)> then) {
  std::make_shared<peeker>(io, std::move(socket), std::move(then))->start(timeout);
}

}  // namespace troupe::actors::net
