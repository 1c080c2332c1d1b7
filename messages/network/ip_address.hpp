// An IP address, however it is spelled.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include <arpa/inet.h>

namespace troupe::messages {

// 4 or 16 bytes in network order; empty: it is no address.
inline std::string parse_ip(std::string_view text) {
  std::array<char, INET6_ADDRSTRLEN> terminated{};
  if (text.size() >= terminated.size() || text.find('\0') != std::string_view::npos)
    return {};
  text.copy(terminated.data(), text.size());
  std::array<char, 16> bytes{};
  if (inet_pton(AF_INET, terminated.data(), bytes.data()) == 1)
    return {bytes.data(), 4};
  return {bytes.data(), inet_pton(AF_INET6, terminated.data(), bytes.data()) == 1 ? 16U : 0U};
}

inline bool is_ip(std::string_view text) {
  return !parse_ip(text).empty();
}

// The 4 bytes of an IPv4-mapped IPv6 address; other bytes are unchanged.
inline std::string_view unmapped_ip(std::string_view bytes) {
  constexpr std::string_view mapped("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  return bytes.size() == 16 && bytes.starts_with(mapped) ? bytes.substr(mapped.size()) : bytes;
}

// Parsed and unmapped, for comparisons. Not a validator: it ignores what follows a NUL, and stored
// keys depend on that.
inline std::string ip_address_bytes(std::string_view text) {
  if (text.size() >= INET6_ADDRSTRLEN)
    return {};
  return std::string(unmapped_ip(parse_ip(text.substr(0, text.find('\0')))));
}

// The canonical text of 4 or 16 bytes; empty for any other size.
inline std::string ip_text(std::string_view bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (bytes.size() == 4 || bytes.size() == 16)
    inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return text.data();
}

// 240.0.0.0/4, from which a cluster assigns virtual IPs.
inline bool is_assigned_range(const std::string& bytes) {
  return bytes.size() == 4 && static_cast<unsigned char>(bytes[0]) >= 240;
}

}  // namespace troupe::messages
