#include "actors/mesh/mesh_proxy/native_address.hpp"

#include <array>
#include <system_error>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>

namespace troupe::actors::mesh_proxy {

namespace {

// A dead peer is noticed after two minutes.
constexpr int keepalive_idle_s = 60;
constexpr int keepalive_interval_s = 15;
constexpr int keepalive_probes = 4;

}  // namespace

std::optional<native_address> native_address::of(const socket_address& address) {
  native_address made;
  if (!address.path.empty()) {
    auto& file = reinterpret_cast<sockaddr_un&>(made.storage);
    if (address.path.size() >= sizeof file.sun_path || address.path.find('\0') != std::string::npos)
      return std::nullopt;
    file.sun_family = AF_UNIX;
    address.path.copy(file.sun_path, address.path.size());
    made.size = sizeof file;
    return made;
  }
  if (auto& v4 = reinterpret_cast<sockaddr_in&>(made.storage);
      ::inet_pton(AF_INET, address.host.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(address.port);
    made.size = sizeof v4;
    return made;
  }
  auto& v6 = reinterpret_cast<sockaddr_in6&>(made.storage);
  if (::inet_pton(AF_INET6, address.host.c_str(), &v6.sin6_addr) != 1)
    return std::nullopt;
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(address.port);
  made.size = sizeof v6;
  return made;
}

std::string native_address::text() const {
  std::array<char, INET6_ADDRSTRLEN> host{};
  if (storage.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(storage);
    ::inet_ntop(AF_INET, &v4.sin_addr, host.data(), host.size());
    return messages::host_port(host.data(), ntohs(v4.sin_port));
  }
  if (storage.ss_family != AF_INET6)
    return "unix";
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(storage);
  if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr))
    ::inet_ntop(AF_INET, &v6.sin6_addr.s6_addr[12], host.data(), host.size());
  else
    ::inet_ntop(AF_INET6, &v6.sin6_addr, host.data(), host.size());
  return messages::host_port(host.data(), ntohs(v6.sin6_port));
}

int open_stream_socket(const native_address& address) {
  const int made =
      ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (made < 0 || address.is_unix())
    return made;
  const auto set = [made](int level, int option, int value) {
    ::setsockopt(made, level, option, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, keepalive_idle_s);
  set(IPPROTO_TCP, TCP_KEEPINTVL, keepalive_interval_s);
  set(IPPROTO_TCP, TCP_KEEPCNT, keepalive_probes);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  return made;
}

std::string local_address_of(int descriptor) {
  native_address own;
  return ::getsockname(descriptor, own.get(), &own.size) == 0 ? own.text() : "";
}

std::string errno_text(int code) {
  auto text = std::generic_category().message(code);
  if (!text.empty() && text[0] >= 'A' && text[0] <= 'Z')
    text[0] = static_cast<char>(text[0] - 'A' + 'a');
  return text;
}

}  // namespace troupe::actors::mesh_proxy
