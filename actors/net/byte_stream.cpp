#include "actors/net/byte_stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <boost/asio/error.hpp>
#include <sys/socket.h>
#include <sys/uio.h>

namespace troupe::actors::net {

namespace {

class plain_stream final : public byte_stream {
 public:
  using byte_stream::byte_stream;

  step read(std::span<char> into) override {
    const auto bytes = ::recv(descriptor(), into.data(), into.size(), 0);
    if (bytes == 0 && !into.empty())
      return {.what = outcome::ended, .why = boost::asio::error::eof};
    return judge(bytes, outcome::wants_read);
  }

  step write(std::span<const std::string_view> pieces) override {
    if (pieces.size() == 1)  // the kernel has no list of pieces to fetch then
      return judge(::send(descriptor(), pieces[0].data(), pieces[0].size(), MSG_NOSIGNAL),
                   outcome::wants_write);
    std::array<iovec, 64> parts;
    const auto count = std::min(parts.size(), pieces.size());
    for (std::size_t i = 0; i < count; ++i)
      parts[i] = {const_cast<char*>(pieces[i].data()), pieces[i].size()};
    msghdr message{};
    message.msg_iov = parts.data();
    message.msg_iovlen = count;
    return judge(::sendmsg(descriptor(), &message, MSG_NOSIGNAL), outcome::wants_write);
  }

  void end_writing() override { ::shutdown(descriptor(), SHUT_WR); }
  bool holds_unread() const override { return false; }

 private:
  static step judge(ssize_t bytes, outcome otherwise) {
    if (bytes >= 0)
      return {.bytes = static_cast<std::size_t>(bytes)};
    if (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)
      return {.what = otherwise};
    return {.what = outcome::ended, .why = {errno, boost::system::system_category()}};
  }
};

}  // namespace

std::unique_ptr<byte_stream> make_plain_stream(connected_socket socket) {
  return std::make_unique<plain_stream>(std::move(socket));
}

}  // namespace troupe::actors::net
