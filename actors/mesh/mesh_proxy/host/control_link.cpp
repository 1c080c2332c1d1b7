#include "actors/mesh/mesh_proxy/host/control_link.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include <arpa/inet.h>
#include <sys/socket.h>

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::size_t frame_header_bytes = sizeof(std::uint32_t);
constexpr std::size_t link_read_bytes = std::size_t{64} << 10;

// For sendmsg() and recvmsg(), with room for one descriptor.
struct socket_message {
  socket_message(char* bytes, std::size_t size) : data{bytes, size} {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  void set_descriptor(int descriptor) {
    auto* rights = CMSG_FIRSTHDR(&header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof descriptor);
    std::memcpy(CMSG_DATA(rights), &descriptor, sizeof descriptor);
    if (descriptor < 0)
      header.msg_controllen = 0;
  }

  int descriptor() const {
    int found = -1;
    if (auto* rights = CMSG_FIRSTHDR(&header); rights != nullptr && rights->cmsg_type == SCM_RIGHTS)
      std::memcpy(&found, CMSG_DATA(rights), sizeof found);
    return found;
  }

  iovec data;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr header{};
};

}  // namespace

std::shared_ptr<control_link> control_link::open(boost::asio::io_context& context,
                                                 owned_descriptor socket, events handlers) {
  auto link = std::make_shared<control_link>(context, std::move(socket), std::move(handlers));
  link->await_input();
  return link;
}

control_link::control_link(boost::asio::io_context& context, owned_descriptor socket,
                           events handlers)
    : socket_(context), handlers_(std::move(handlers)) {
  // Otherwise the first wait fails, which ends the link.
  if (boost::system::error_code error; !socket_.assign(socket.value(), error))
    socket.release();
}

void control_link::send(const host_frame& frame, owned_descriptor listener) {
  std::string bytes(frame_header_bytes, '\0');
  frame.AppendToString(&bytes);
  const auto size = htonl(static_cast<std::uint32_t>(bytes.size() - frame_header_bytes));
  std::memcpy(bytes.data(), &size, sizeof size);
  queued_bytes_ += bytes.size();
  output_.push_back({std::move(bytes), std::move(listener)});
  if (output_.size() == 1)
    write();
}

void control_link::write() {
  while (!output_.empty()) {
    auto& next = output_.front();
    socket_message message(next.bytes.data() + next.sent, next.bytes.size() - next.sent);
    message.set_descriptor(next.sent == 0 ? next.listener.value() : -1);
    const auto sent =
        ::sendmsg(socket_.native_handle(), &message.header, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0)
      break;
    queued_bytes_ -= sent;
    next.sent += sent;
    if (next.sent == next.bytes.size())
      output_.pop_front();
  }
  if (output_.empty())
    return;
  if (errno != EAGAIN) {
    ::shutdown(socket_.native_handle(), SHUT_RDWR);  // the reader reports the end
    return;
  }
  socket_.async_wait(boost::asio::posix::descriptor_base::wait_write,
                     [weak = weak_from_this()](const boost::system::error_code&) {
                       if (const auto self = weak.lock())
                         self->write();
                     });
}

void control_link::await_input() {
  socket_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                     [weak = weak_from_this()](const boost::system::error_code& error) {
                       const auto self = weak.lock();
                       if (self && !error && self->read())
                         self->await_input();
                       else if (self)
                         self->handlers_.on_end();
                     });
}

bool control_link::read() {
  std::array<char, link_read_bytes> buffer;
  socket_message message(buffer.data(), buffer.size());
  const auto size =
      ::recvmsg(socket_.native_handle(), &message.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  if (size <= 0)
    return size < 0 && errno == EAGAIN;
  // At the open file limit a descriptor is lost. It keeps its place, as an invalid one.
  if (message.descriptor() >= 0 || (message.header.msg_flags & MSG_CTRUNC) != 0)
    received_.emplace_back(message.descriptor());
  input_.append(buffer.data(), size);
  return deliver_frames();
}

bool control_link::deliver_frames() {
  std::string_view rest = input_;
  while (rest.size() >= frame_header_bytes) {
    std::uint32_t size = 0;
    std::memcpy(&size, rest.data(), sizeof size);
    size = ntohl(size);
    if (!std::in_range<int>(size))
      return false;
    if (rest.size() < frame_header_bytes + size)
      break;
    host_frame frame;
    if (!frame.ParseFromArray(rest.data() + frame_header_bytes, static_cast<int>(size)) ||
        (frame.has_listener() && received_.empty()))
      return false;
    rest.remove_prefix(frame_header_bytes + size);
    owned_descriptor listener(frame.has_listener() ? received_.front().release() : -1);
    if (frame.has_listener())
      received_.pop_front();
    handlers_.on_frame(frame, std::move(listener));
  }
  input_.erase(0, input_.size() - rest.size());
  return true;
}

}  // namespace troupe::actors::mesh_proxy
