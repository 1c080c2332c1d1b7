#include "actors/mesh/mesh_proxy/socket_stream.hpp"

#include <cerrno>
#include <deque>

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "actors/mesh/mesh_proxy/native_address.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::uint32_t stream_events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLPRI | EPOLLET;
constexpr std::chrono::milliseconds full_backlog_pause{10};

}  // namespace

struct socket_stream::dialing {
  explicit dialing(socket_stream& stream)
      : retry(stream.loop_, [&stream] {
          stream.connect_next();
          const auto on_change = stream.on_change_;
          on_change();
        }) {}

  std::deque<socket_address> addresses;
  std::string last_error = "invalid address";
  loop_timer retry;
};

socket_stream::socket_stream(event_loop& loop, std::function<void()> on_change)
    : loop_(loop), on_change_(std::move(on_change)) {}

socket_stream::~socket_stream() {
  close_descriptor();
}

void socket_stream::adopt(int descriptor, bool is_unix) {
  descriptor_ = descriptor;
  is_unix_ = reads_until_empty_ = is_unix;
  is_connected_ = is_writable_ = true;
  if (!loop_.watch(descriptor, stream_events, *this))
    fail(errno_text(errno));
}

void socket_stream::connect(const socket_address& address) {
  dialing_ = std::make_shared<dialing>(*this);
  if (!address.path.empty() || native_address::of(address)) {
    dialing_->addresses.push_back(address);
    connect_next();
    return;
  }
  loop_.resolve(address.host, [this, weak = std::weak_ptr(dialing_), port = address.port](
                                  const std::vector<std::string>& found, const std::string& error) {
    if (weak.expired())
      return;
    for (const auto& host : found)
      dialing_->addresses.push_back({.host = host, .port = port});
    if (!error.empty())
      dialing_->last_error = error;
    connect_next();
    const auto on_change = on_change_;
    on_change();
  });
}

void socket_stream::connect_next() {
  auto& addresses = dialing_->addresses;
  while (!addresses.empty()) {
    const int error = try_connect(addresses.front());
    if (error == EAGAIN && is_unix_) {  // its backlog is full, and no event says when it is not
      close_descriptor();
      dialing_->retry.start(full_backlog_pause);
      return;
    }
    addresses.pop_front();
    if (error == EINPROGRESS)
      return;
    if (error == 0) {
      is_connected_ = is_writable_ = true;
      dialing_.reset();
      return;
    }
    close_descriptor();
    dialing_->last_error = errno_text(error);
  }
  fail(dialing_->last_error);
  dialing_.reset();
}

int socket_stream::try_connect(const socket_address& address) {
  const auto native = native_address::of(address);
  if (!native)
    return address.path.empty() ? EINVAL : ENAMETOOLONG;
  is_unix_ = reads_until_empty_ = native->is_unix();
  descriptor_ = open_stream_socket(*native);
  if (descriptor_ < 0)
    return errno;
  const int outcome = ::connect(descriptor_, native->get(), native->size) == 0 ? 0 : errno;
  if (outcome != 0 && outcome != EINPROGRESS)
    return outcome;
  return loop_.watch(descriptor_, stream_events, *this) ? outcome : errno;
}

// False: these events are of a socket that has been given up.
bool socket_stream::finish_connect(std::uint32_t events) {
  int received = 0;
  // A server that answered and reset at once was reached, and its answer counts.
  if ((events & (EPOLLERR | EPOLLHUP)) == 0 ||
      (::ioctl(descriptor_, SIOCINQ, &received) == 0 && received > 0)) {
    is_connected_ = true;
    dialing_.reset();
    return true;
  }
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(descriptor_, SOL_SOCKET, SO_ERROR, &error, &size);
  dialing_->last_error = errno_text(error == 0 ? ECONNRESET : error);
  close_descriptor();
  connect_next();
  return false;
}

void socket_stream::on_events(std::uint32_t events) {
  if (!dialing_ || finish_connect(events)) {
    if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR | EPOLLPRI)) != 0)
      reads_until_empty_ = is_readable_ = true;
    if ((events & EPOLLIN) != 0)
      is_readable_ = true;
    if ((events & EPOLLOUT) != 0)
      is_writable_ = true;
    if ((events & EPOLLERR) != 0)
      fail(errno_text(ECONNRESET));
  }
  const auto on_change = on_change_;
  on_change();
}

read_status socket_stream::read(byte_buffer& into) {
  if (!is_readable_)
    return is_broken() ? read_status::failed : read_status::would_block;
  const auto space = into.space();
  const auto count = ::recv(descriptor_, space.data(), space.size(), 0);
  if (count > 0) {
    into.commit(count);
    // More data brings a new event, which saves the read that would only say EAGAIN.
    is_readable_ = reads_until_empty_ || static_cast<std::size_t>(count) == space.size();
    return read_status::data;
  }
  const int error = errno;
  is_readable_ = false;
  if (count == 0)
    return was_reset_ ? read_status::failed : read_status::end;
  if (error == EAGAIN && !is_broken())
    return read_status::would_block;
  if (error != EAGAIN)
    fail(errno_text(error));
  return read_status::failed;
}

void socket_stream::yield() {
  if (is_readable_)
    loop_.rearm(descriptor_, stream_events);
}

std::size_t socket_stream::send(std::string_view bytes) {
  if (!is_writable_)
    return 0;
  const auto count = ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  is_writable_ = count == static_cast<ssize_t>(bytes.size());
  if (count >= 0)
    return count;
  if (const int error = errno; error != EAGAIN) {
    was_reset_ = error != EPIPE;  // EPIPE: its input had ended cleanly
    reads_until_empty_ = is_readable_ = true;
    fail(errno_text(error));
  }
  return 0;
}

void socket_stream::write(std::string_view bytes) {
  if (bytes.empty() || is_broken())
    return;
  if (pending_.empty())
    bytes.remove_prefix(send(bytes));
  if (!bytes.empty() && !is_broken())
    pending_.append(bytes);
}

void socket_stream::flush() {
  if (pending_.empty())
    return;
  const auto sent = send(std::string_view(pending_).substr(pending_from_));
  pending_from_ += sent;
  if (pending_from_ == pending_.size()) {
    std::string().swap(pending_);
    pending_from_ = 0;
  }
}

std::size_t socket_stream::undelivered_bytes() const {
  int queued = 0;
  if (!is_unix_ && !is_broken())
    ::ioctl(descriptor_, SIOCOUTQ, &queued);
  return pending_bytes() + queued;
}

// TCP_USER_TIMEOUT would also end a connection whose reader is alive and keeps its window closed.
bool socket_stream::check_delivery(std::chrono::milliseconds timeout) {
  const auto since = std::exchange(unanswered_since_, std::nullopt);
  tcp_info info{};
  socklen_t size = sizeof info;
  if (undelivered_bytes() == 0 ||
      ::getsockopt(descriptor_, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return true;
  // Window probes can be two minutes apart, so one that is lost proves nothing.
  const bool is_unanswered =
      info.tcpi_probes > 1 ||
      (info.tcpi_retransmits > 0 && info.tcpi_last_data_sent < info.tcpi_last_ack_recv);
  if (!is_unanswered)
    return false;
  const auto now = steady_now();
  const auto last_ack = now - std::chrono::milliseconds(info.tcpi_last_ack_recv);
  unanswered_since_ = std::max(since.value_or(now), last_ack);
  if (now - *unanswered_since_ >= timeout)
    fail("timeout of unacknowledged data");
  return false;
}

void socket_stream::shut_down() {
  if (!is_shut_down_ && pending_.empty()) {
    is_shut_down_ = true;
    ::shutdown(descriptor_, SHUT_WR);
  }
}

void socket_stream::fail(std::string why) {
  error_ = std::move(why);
  std::string().swap(pending_);
  pending_from_ = 0;
}

void socket_stream::close_descriptor() {
  if (descriptor_ >= 0)
    loop_.close(descriptor_);
  descriptor_ = -1;
}

void socket_stream::close() {
  close_descriptor();
  dialing_.reset();
  fail({});
  is_connected_ = is_readable_ = is_writable_ = was_reset_ = is_shut_down_ = false;
}

void socket_stream::reset() {
  const linger at_once{.l_onoff = 1, .l_linger = 0};
  if (descriptor_ >= 0)
    ::setsockopt(descriptor_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  close();
}

}  // namespace troupe::actors::mesh_proxy
