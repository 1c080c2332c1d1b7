// An IP address and the network it is in, 10.1.2.3/8: as numbers, so that one can calculate.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::messages {

__extension__ typedef unsigned __int128 ip_number;  // NOLINT(modernize-use-using): nor can a using

enum class ip_family : std::uint8_t { ipv4, ipv6 };

struct ip_network {
  ip_family family = ip_family::ipv4;
  ip_number address = 0;  // of an IPv4 address the last 32 bits
  int prefix = 0;         // 0 to width()

  int width() const { return family == ip_family::ipv4 ? 32 : 128; }
  ip_number mask() const;
  ip_number first() const { return address & mask(); }
  ip_number last() const;
  // Another address of the same network; what lies beyond the largest begins again at 0.
  ip_network with_address(ip_number other) const;
  // The address alone, in a network of its own.
  ip_network host() const { return {family, address, width()}; }

  // The whole of the other network.
  bool contains(const ip_network& other) const;
};

// "10.1.2.3/8"; without a prefix, the address alone.
std::optional<ip_network> parse_ip_network(std::string_view text);

std::string address_text(const ip_network& ip);  // "10.1.2.3"
std::string network_text(const ip_network& ip);  // "10.1.2.3/8", of a single address "10.1.2.3"

}  // namespace troupe::messages
