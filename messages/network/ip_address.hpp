// An IP address, however it is spelled.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <arpa/inet.h>

namespace troupe::messages {

// 4 or 16 bytes in network order, 4 also of IPv4 within IPv6; empty: it is no address.
inline std::string ip_address_bytes(std::string_view text) {
  constexpr std::string_view mapped("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  std::array<char, INET6_ADDRSTRLEN> copy{};
  if (text.empty() || text.size() >= copy.size())
    return {};
  std::ranges::copy(text, copy.begin());
  std::array<char, 16> bytes{};
  if (inet_pton(AF_INET, copy.data(), bytes.data()) == 1)
    return {bytes.data(), 4};
  if (inet_pton(AF_INET6, copy.data(), bytes.data()) != 1)
    return {};
  const std::string_view all(bytes.data(), bytes.size());
  return std::string(all.starts_with(mapped) ? all.substr(mapped.size()) : all);
}

// 240.0.0.0/4, from which a cluster assigns virtual IPs.
inline bool is_assigned_range(const std::string& bytes) {
  return bytes.size() == 4 && static_cast<unsigned char>(bytes[0]) >= 240;
}

}  // namespace troupe::messages
