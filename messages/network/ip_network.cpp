#include "messages/network/ip_network.hpp"

#include <charconv>

#include "messages/network/ip_address.hpp"

namespace troupe::messages {

namespace {

constexpr int bits_of_a_byte = 8;

ip_number all_ones(int bits) {
  return bits == 128 ? ~ip_number{0} : (ip_number{1} << bits) - 1;
}

std::optional<ip_network> parse_address(std::string_view text) {
  const auto bytes = parse_ip(text);
  ip_network ip{.family = bytes.size() == 4 ? ip_family::ipv4 : ip_family::ipv6};
  for (const char byte : bytes)
    ip.address = ip.address << bits_of_a_byte | static_cast<unsigned char>(byte);
  return bytes.empty() ? std::nullopt : std::optional(ip.host());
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
  auto ip = parse_address(text.substr(0, slash));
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
  std::string bytes;
  for (int shift = ip.width() - bits_of_a_byte; shift >= 0; shift -= bits_of_a_byte)
    bytes += static_cast<char>(ip.address >> shift);
  return ip_text(bytes);
}

std::string network_text(const ip_network& ip) {
  return address_text(ip) + (ip.prefix == ip.width() ? "" : "/" + std::to_string(ip.prefix));
}

}  // namespace troupe::messages
