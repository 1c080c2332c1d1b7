#include "actors/system/reload_signal.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <optional>
#include <string>

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "actors/runtime/outside.hpp"
#include "messages/limits/telemetry.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::actors {

namespace {

constexpr auto reload_result_timeout = 3 * messages::limits::reload_timeout;
constexpr std::size_t reload_result_bytes = 4096;
// A result is one of these, and the cause of a failure.
constexpr char reload_succeeded = '+';
constexpr char reload_failed = '-';

sockaddr_un reload_result_address(int sender) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  fmt::format_to(address.sun_path + 1, "troupe-reload-{}", sender);
  return address;
}

// Any process can send to an abstract socket, so only the agent's datagram counts.
std::optional<std::string> receive_reload_result(int socket, pid_t agent) {
  std::string text(reload_result_bytes, '\0');
  iovec into{text.data(), text.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(ucred))> control{};
  msghdr message{};
  message.msg_iov = &into;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  const auto size = ::recvmsg(socket, &message, MSG_DONTWAIT);
  const auto* header = size > 0 ? CMSG_FIRSTHDR(&message) : nullptr;
  if (header == nullptr || header->cmsg_type != SCM_CREDENTIALS)
    return std::nullopt;
  ucred sender{};
  std::memcpy(&sender, CMSG_DATA(header), sizeof sender);
  text.resize(static_cast<std::size_t>(size));
  return sender.pid == agent ? std::optional(text) : std::nullopt;
}

messages::result<void> await_reload_result(int socket, pid_t agent) {
  constexpr int liveness_interval_ms = 200;
  for (const auto end = steady_now() + reload_result_timeout; steady_now() < end;) {
    pollfd readable{socket, POLLIN, 0};
    ::poll(&readable, 1, liveness_interval_ms);
    if (const auto text = receive_reload_result(socket, agent)) {
      if (text->front() == reload_succeeded)
        return {};
      return messages::failure{messages::errc::failed, text->substr(1)};
    }
    if (::kill(agent, 0) != 0)
      return messages::failure{messages::errc::unavailable,
                               fmt::format("process {} has exited", agent)};
  }
  return messages::failure{
      messages::errc::timed_out,
      fmt::format("process {} reported no result within {} s; see its log. An agent older than "
                  "0.13.0 reloads without reporting one",
                  agent, reload_result_timeout.count())};
}

}  // namespace

messages::result<void> reload_by_signal(pid_t agent) {
  const int sender = static_cast<int>(random_seed() >> 33U) | 1;
  const auto address = reload_result_address(sender);
  const storage::owned_descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  if (::setsockopt(socket.value(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
      ::bind(socket.value(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::sigqueue(agent, SIGHUP, {.sival_int = sender}) != 0)
    return messages::failure{messages::errc::io, fmt::format("cannot signal process {}: {}", agent,
                                                             std::strerror(errno))};
  return await_reload_result(socket.value(), agent);
}

void send_reload_result(int sender, const messages::result<void>& outcome) {
  if (sender == 0)
    return;
  const auto text =
      outcome ? std::string(1, reload_succeeded) : reload_failed + outcome.error().detail;
  const auto address = reload_result_address(sender);
  const storage::owned_descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  // A sender that has given up is no error: the result is also in the log.
  ::sendto(socket.value(), text.data(), std::min(text.size(), reload_result_bytes), MSG_DONTWAIT,
           reinterpret_cast<const sockaddr*>(&address), sizeof address);
}

}  // namespace troupe::actors
