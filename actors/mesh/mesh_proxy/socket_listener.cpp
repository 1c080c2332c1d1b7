#include "actors/mesh/mesh_proxy/socket_listener.hpp"

#include <algorithm>
#include <cerrno>

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::chrono::milliseconds bind_retry_pause{500};
constexpr std::chrono::milliseconds accept_retry_pause{100};
constexpr int accepts_at_once = 16;
constexpr int listen_backlog = 4'096;

// Zero if it is anything but a socket.
ino_t socket_file_at(const std::string& path) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

// Only a socket that nobody listens on, as a killed proxy leaves it.
void remove_stale_socket(const std::string& path, const native_address& native) {
  if (socket_file_at(path) == 0)
    return;
  const int probe = open_stream_socket(native);
  if (probe < 0)
    return;
  if (::connect(probe, native.get(), native.size) != 0 && errno == ECONNREFUSED)
    ::unlink(path.c_str());
  ::close(probe);
}

}  // namespace

socket_listener::socket_listener(event_loop& loop, socket_address address, std::string label,
                                 accepted on_accept, inherited inherit)
    : loop_(loop),
      address_(std::move(address)),
      label_(std::move(label)),
      on_accept_(std::move(on_accept)),
      inherit_(std::move(inherit)),
      retry_(loop, [this] { descriptor_ < 0 ? open() : loop_.rearm(descriptor_, EPOLLIN); }) {
  open();
}

socket_listener::~socket_listener() {
  if (socket_file_ != 0 && socket_file_ == socket_file_at(address_.path))
    ::unlink(address_.path.c_str());
  if (descriptor_ >= 0) {
    loop_.unwatch(descriptor_);
    loop_.close(descriptor_);
  }
}

void socket_listener::open() {
  descriptor_ = inherit_ ? inherit_(address_.text()) : -1;
  if (descriptor_ >= 0) {
    if (loop_.watch(descriptor_, EPOLLIN, *this))
      return finish_open({});
    loop_.close(std::exchange(descriptor_, -1));
  }
  const auto text_of = [](int error) { return error == 0 ? "" : errno_text(error); };
  if (address_.path.empty() && address_.host.empty()) {
    const bool has_both = bind_to({.host = "::", .port = address_.port}) == 0;
    return finish_open(has_both ? ""
                                : text_of(bind_to({.host = "0.0.0.0", .port = address_.port})));
  }
  if (!address_.path.empty() || native_address::of(address_))
    return finish_open(text_of(bind_to(address_)));
  loop_.resolve(
      address_.host, [this, text_of, alive = std::weak_ptr(alive_)](
                         const std::vector<std::string>& found, const std::string& error) {
        if (alive.expired())
          return;
        if (found.empty())
          return finish_open(error);
        // IPv4 first, as Go's listeners choose.
        const auto v4 = std::ranges::find_if(
            found, [](const std::string& host) { return host.find(':') == std::string::npos; });
        finish_open(
            text_of(bind_to({.host = v4 == found.end() ? found[0] : *v4, .port = address_.port})));
      });
}

void socket_listener::finish_open(const std::string& error) {
  if (error.empty()) {
    problem_.clear();
    loop_.log(log_level::info, fmt::format("{} listens on {}", label_, address_.text()));
    return;
  }
  const auto problem = fmt::format("cannot listen on {}: {}", address_.text(), error);
  if (std::exchange(problem_, problem) != problem)
    loop_.log(log_level::error, fmt::format("{} {}; retrying", label_, problem));
  retry_.start(bind_retry_pause);
}

int socket_listener::bind_to(const socket_address& address) {
  const auto native = native_address::of(address);
  if (!native)
    return address.path.empty() ? EINVAL : ENAMETOOLONG;
  if (native->is_unix())
    remove_stale_socket(address.path, *native);
  descriptor_ = open_stream_socket(*native);
  if (descriptor_ < 0)
    return errno;
  const int error = listen_on(*native);
  if (error != 0)
    loop_.close(std::exchange(descriptor_, -1));
  return error;
}

int socket_listener::listen_on(const native_address& native) {
  const int on = 1;
  const int off = 0;
  ::setsockopt(descriptor_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (native.storage.ss_family == AF_INET6)
    ::setsockopt(descriptor_, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  if (::bind(descriptor_, native.get(), native.size) != 0)
    return errno;
  if (native.is_unix()) {
    socket_file_ = socket_file_at(address_.path);
    // Before listen(), so nobody connects under a wider mode.
    if (address_.mode && ::chmod(address_.path.c_str(), *address_.mode) != 0)
      return errno;
  }
  if (::listen(descriptor_, listen_backlog) != 0 || !loop_.watch(descriptor_, EPOLLIN, *this))
    return errno;
  return 0;
}

void socket_listener::on_events(std::uint32_t /*events*/) {
  for (int count = 0; count < accepts_at_once && accept_one(); ++count) {
  }
}

void socket_listener::accept_backlog() {
  for (int count = 0; descriptor_ >= 0 && count < listen_backlog && accept_one(); ++count) {
  }
}

bool socket_listener::accept_one() {
  native_address client;
  const int taken =
      ::accept4(descriptor_, client.get(), &client.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (taken >= 0) {
    on_accept_(taken, client);
    return true;
  }
  const int error = errno;
  if (error == EAGAIN || error == ECONNABORTED)
    return error == ECONNABORTED;
  if (accept_errors_.may_tell())
    loop_.log(log_level::error, fmt::format("{} cannot accept: {}", label_, errno_text(error)));
  loop_.rearm(descriptor_, 0);
  retry_.start(accept_retry_pause);
  return false;
}

}  // namespace troupe::actors::mesh_proxy
