#include "messages/network/allowed_networks.hpp"

#include <algorithm>

#include "messages/network/ip_address.hpp"

namespace troupe::messages {

namespace {

ip_network without_ipv4_mapping(const ip_network& network) {
  constexpr int mapping_bits = 96;
  if (network.prefix < mapping_bits || network.address >> 32 != 0xffff)
    return network;
  return {ip_family::ipv4, network.address & 0xffffffffU, network.prefix - mapping_bits};
}

}  // namespace

bool allowed_networks::add(std::string_view cidr) {
  const auto network = parse_ip_network(cidr);
  // "/-0" parses as a number, and would allow every address.
  if (!network || cidr.find('/') == std::string_view::npos ||
      cidr.find('-') != std::string_view::npos)
    return false;
  networks_.push_back(without_ipv4_mapping(network->with_address(network->first())));
  return true;
}

bool allowed_networks::allows(std::string_view address) const {
  return allows_all() || allows_bytes(ip_address_bytes(address.substr(0, address.find('%'))));
}

bool allowed_networks::allows_bytes(std::string_view address) const {
  if (allows_all())
    return true;
  if (address.size() != 4 && address.size() != 16)
    return false;
  ip_network ip{.family = address.size() == 4 ? ip_family::ipv4 : ip_family::ipv6};
  for (const char byte : address)
    ip.address = ip.address << 8 | static_cast<unsigned char>(byte);
  const auto host = without_ipv4_mapping(ip.host());
  return std::ranges::any_of(networks_,
                             [&](const ip_network& each) { return each.contains(host); });
}

std::vector<std::string> allowed_networks::cidrs() const {
  std::vector<std::string> texts;
  texts.reserve(networks_.size());
  for (const auto& each : networks_)
    texts.push_back(address_text(each) + "/" + std::to_string(each.prefix));
  return texts;
}

}  // namespace troupe::messages
