// Parses /proc/net/tcp and /proc/net/tcp6.
#pragma once

#include <charconv>
#include <cstdint>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <arpa/inet.h>

#include "messages/network/ip_network.hpp"

namespace troupe::messages {

struct socket_endpoint {
  ip_network ip;
  std::uint32_t port = 0;
};

struct socket_entry {
  socket_endpoint local;
  socket_endpoint remote;
  std::uint32_t user = 0;
  bool is_listening = false;
  bool is_established = false;
};

// "0100007F:2134". The kernel prints each 32-bit word of the address in host byte order.
inline socket_endpoint parse_socket_endpoint(std::string_view text) {
  const auto hex = [](std::string_view digits) {
    std::uint32_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
    return value;
  };
  constexpr std::size_t word_digits = 8;
  const auto colon = text.find(':');
  const auto address = text.substr(0, colon);
  ip_network ip{address.size() > word_digits ? ip_family::ipv6 : ip_family::ipv4};
  for (std::size_t at = 0; at < address.size(); at += word_digits)
    ip.address = (ip.address << 32U) | ntohl(hex(address.substr(at, word_digits)));
  return {ip.host(), hex(text.substr(colon + 1))};
}

inline std::vector<socket_entry> parse_socket_table(std::istream& table) {
  std::vector<socket_entry> entries;
  for (std::string line; std::getline(table, line);) {
    std::istringstream fields(line);
    std::string local;
    std::string remote;
    std::string state;
    std::string other;
    std::uint32_t user = 0;
    if (fields >> other >> local >> remote >> state >> other >> other >> other >> user)
      entries.push_back({parse_socket_endpoint(local), parse_socket_endpoint(remote), user,
                         state == "0A", state == "01"});
  }
  return entries;
}

}  // namespace troupe::messages
