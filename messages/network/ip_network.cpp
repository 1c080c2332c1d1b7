#include "messages/network/ip_network.hpp"

#include <array>
#include <charconv>

#include <arpa/inet.h>
#include <netinet/in.h>

namespace troupe::messages {

namespace {

// Most significant byte first, as on the wire.
using ip_bytes = std::array<unsigned char, 16>;

constexpr int bits_of_a_byte = 8;

ip_number all_ones(int bits) {
  return bits == 128 ? ~ip_number{0} : (ip_number{1} << bits) - 1;
}

std::optional<ip_network> parse_address(const std::string& text) {
  ip_bytes bytes{};
  for (const auto family : {ip_family::ipv4, ip_family::ipv6}) {
    if (inet_pton(family == ip_family::ipv4 ? AF_INET : AF_INET6, text.c_str(), bytes.data()) != 1)
      continue;
    ip_network ip{.family = family};
    ip.prefix = ip.width();
    for (int i = 0; i < ip.width() / bits_of_a_byte; ++i)
      ip.address = ip.address << bits_of_a_byte | bytes[static_cast<std::size_t>(i)];
    return ip;
  }
  return std::nullopt;
}

}  // namespace

ip_number ip_network::mask() const {
  return all_ones(width()) ^ all_ones(width() - prefix);
}

ip_number ip_network::last() const {
  return first() | all_ones(width() - prefix);
}

ip_network ip_network::with_address(ip_number other) const {
  return {family, other & all_ones(width()), prefix};
}

bool ip_network::contains(const ip_network& other) const {
  return family == other.family && first() <= other.first() && last() >= other.last();
}

std::optional<ip_network> parse_ip_network(std::string_view text) {
  const auto slash = text.find('/');
  auto ip = parse_address(std::string(text.substr(0, slash)));
  if (!ip || slash == std::string_view::npos)
    return ip;
  const auto digits = text.substr(slash + 1);
  const auto* end = digits.data() + digits.size();
  const auto [stopped, why] = std::from_chars(digits.data(), end, ip->prefix);
  if (why != std::errc() || stopped != end || ip->prefix < 0 || ip->prefix > ip->width())
    return std::nullopt;
  return ip;
}

std::string address_text(const ip_network& ip) {
  ip_bytes bytes{};
  auto rest = ip.address;
  for (int i = ip.width() / bits_of_a_byte - 1; i >= 0; --i) {
    bytes[static_cast<std::size_t>(i)] = static_cast<unsigned char>(rest & 0xff);
    rest >>= bits_of_a_byte;
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(ip.family == ip_family::ipv4 ? AF_INET : AF_INET6, bytes.data(), text.data(),
            text.size());
  return text.data();
}

std::string network_text(const ip_network& ip) {
  return address_text(ip) + (ip.prefix == ip.width() ? "" : "/" + std::to_string(ip.prefix));
}

}  // namespace troupe::messages
