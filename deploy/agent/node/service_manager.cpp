#include "deploy/agent/node/service_manager.hpp"

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::agent {

namespace {

// errno, or 0.
int send_to(std::string_view socket_name, std::string_view state) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket_name.size() >= sizeof(address.sun_path))
    return ENAMETOOLONG;
  std::memcpy(address.sun_path, socket_name.data(), socket_name.size());
  // An abstract name begins with a null byte and ends with its length.
  if (address.sun_path[0] == '@')
    address.sun_path[0] = '\0';
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_name.size());
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0)
    return errno;
  const auto sent = ::sendto(socket, state.data(), state.size(), MSG_NOSIGNAL,
                             reinterpret_cast<const sockaddr*>(&address), length);
  const int why = sent < 0 ? errno : 0;
  ::close(socket);
  return why;
}

void tell(const std::string& state) {
  const char* socket_name = std::getenv("NOTIFY_SOCKET");
  if (socket_name == nullptr || *socket_name == '\0')
    return;
  if (const int why = send_to(socket_name, state); why != 0)
    actors::log::warn("agent: failed to notify systemd of {}: {}",
                      state.substr(0, state.find('\n')), std::strerror(why));
}

std::atomic<bool> is_started = false;

}  // namespace

void tell_ready() {
  is_started = true;
  tell("READY=1");
}

void tell_reloading() {
  if (!is_started)
    return;
  // By the time a manager tells this reload from an earlier one (Type=notify-reload).
  const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
      actors::steady_now().time_since_epoch());
  tell(fmt::format("RELOADING=1\nMONOTONIC_USEC={}", now.count()));
}

void tell_reloaded() {
  if (is_started)
    tell("READY=1");
}

void tell_stopping() {
  tell("STOPPING=1");
}

}  // namespace troupe::agent
