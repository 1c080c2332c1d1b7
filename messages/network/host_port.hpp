// An address and a port as one text: "10.0.0.1:8300", "[::1]:8300", "web.example:80".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::messages {

inline std::string host_port(std::string_view host, std::string_view port) {
  const bool is_v6 = host.find(':') != std::string_view::npos;
  std::string text;
  return text.append(is_v6 ? "[" : "").append(host).append(is_v6 ? "]:" : ":").append(port);
}

inline std::string host_port(std::string_view host, std::uint16_t port) {
  return host_port(host, std::to_string(port));
}

}  // namespace troupe::messages
