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

namespace troupe::actors::net {

namespace {

constexpr std::size_t record_header_bytes = 5;
constexpr std::size_t record_body_bytes_max = 16'384;

// Past the end, everything is empty or zero.
class hello_reader {
 public:
  explicit hello_reader(std::string_view bytes) : rest_(bytes) {}

  std::string_view take(std::size_t size) {
    const auto taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken.size() == size ? taken : std::string_view();
  }
  std::size_t number(std::size_t size) {
    std::size_t value = 0;
    for (const char byte : take(size))
      value = value << 8U | static_cast<unsigned char>(byte);
    return value;
  }
  std::string_view vector(std::size_t length_size) { return take(number(length_size)); }
  bool is_at_end() const { return rest_.empty(); }

 private:
  std::string_view rest_;
};

// RFC 8446, section 4.1.2, and RFC 6066, section 3.
std::string_view server_name_in(std::string_view handshake) {
  constexpr std::size_t length_version_and_random = 3 + 2 + 32;
  hello_reader hello(handshake);
  if (hello.number(1) != 1)
    return {};
  hello.take(length_version_and_random);
  hello.vector(1);  // session ID
  hello.vector(2);  // cipher suites
  hello.vector(1);  // compression methods
  for (hello_reader extensions(hello.vector(2)); !extensions.is_at_end();) {
    const auto type = extensions.number(2);
    hello_reader extension(extensions.vector(2));
    if (type != 0)
      continue;
    hello_reader names(extension.vector(2));
    return names.number(1) == 0 ? names.vector(2) : std::string_view();
  }
  return {};
}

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
    std::array<char, record_header_bytes + record_body_bytes_max> bytes{};
    const auto size = ::recv(socket_.descriptor(), bytes.data(), bytes.size(), MSG_PEEK);
    if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR))
      return;
    const auto found =
        parse_first_bytes({bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))});
    if (found) {
      release();
      return then_(std::move(socket_), *found);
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
  handler then_;
};

}  // namespace

std::optional<first_bytes> parse_first_bytes(std::string_view bytes) {
  constexpr char handshake_record = 0x16;
  if (bytes.empty())
    return std::nullopt;
  first_bytes found{bytes.front(), {}};
  if (found.first != handshake_record)
    return found;
  if (bytes.size() < record_header_bytes)
    return std::nullopt;
  const auto size = hello_reader(bytes.substr(3)).number(2);
  if (size > record_body_bytes_max)
    return found;
  if (bytes.size() < record_header_bytes + size)
    return std::nullopt;
  found.server_name = server_name_in(bytes.substr(record_header_bytes, size));
  return found;
}

void peek_first_bytes(boost::asio::io_context& io, connected_socket socket,
                      std::chrono::seconds timeout,
                      std::function<void(connected_socket, const first_bytes&)> then) {
  std::make_shared<peeker>(io, std::move(socket), std::move(then))->start(timeout);
}

}  // namespace troupe::actors::net
