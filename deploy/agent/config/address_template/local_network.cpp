#include "deploy/agent/config/address_template/local_network.hpp"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <sstream>

#include <ifaddrs.h>
#include <net/if.h>
#include <net/route.h>
#include <netinet/in.h>

namespace troupe::agent::address_template {

namespace {

ip_network ipv4_of(const ifaddrs& entry) {
  const auto number = [](const sockaddr* from) {
    return from == nullptr ? ~std::uint32_t{0}
                           : ntohl(reinterpret_cast<const sockaddr_in*>(from)->sin_addr.s_addr);
  };
  return {ip_family::ipv4, number(entry.ifa_addr), std::popcount(number(entry.ifa_netmask))};
}

ip_network ipv6_of(const ifaddrs& entry) {
  const auto bytes = [](const sockaddr* from) {
    return reinterpret_cast<const sockaddr_in6*>(from)->sin6_addr.s6_addr;
  };
  ip_network ip{.family = ip_family::ipv6, .prefix = entry.ifa_netmask == nullptr ? 128 : 0};
  for (std::size_t i = 0; i < sizeof(in6_addr); ++i) {
    ip.address = ip.address << 8 | bytes(entry.ifa_addr)[i];
    if (entry.ifa_netmask != nullptr)
      ip.prefix += std::popcount(bytes(entry.ifa_netmask)[i]);
  }
  return ip;
}

}  // namespace

local_network read_local_network() {
  local_network found;
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0)
    return found;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owned(list, freeifaddrs);
  // The interfaces themselves come first in the list, then all IPv4 addresses, then all of IPv6.
  std::vector<std::string> interfaces;
  const auto place = [&](const interface_address& one) {
    return std::find(interfaces.begin(), interfaces.end(), one.interface_name);
  };
  for (const ifaddrs* each = list; each != nullptr; each = each->ifa_next) {
    // An address may have a name of its own, eth0:1.
    const std::string whole = each->ifa_name;
    interface_address one{whole.substr(0, whole.find(':')), {}, each->ifa_flags};
    if (place(one) == interfaces.end())
      interfaces.push_back(one.interface_name);
    const int family = each->ifa_addr == nullptr ? AF_UNSPEC : each->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6)
      continue;
    if (whole != one.interface_name)
      one.label = whole;
    one.ip = family == AF_INET ? ipv4_of(*each) : ipv6_of(*each);
    found.addresses.push_back(std::move(one));
  }
  std::stable_sort(found.addresses.begin(), found.addresses.end(),
                   [&](const auto& a, const auto& b) { return place(a) < place(b); });
  std::ifstream routes("/proc/net/route");
  found.default_interface =
      find_default_interface(std::string(std::istreambuf_iterator<char>(routes), {}));
  return found;
}

std::string find_default_interface(std::string_view routes) {
  std::istringstream lines{std::string(routes)};
  std::string line;
  std::string without_gateway;
  std::getline(lines, line);  // the names of the columns
  while (std::getline(lines, line)) {
    std::istringstream words(line);
    std::string interface, destination, gateway, flags, uses, metric, mask;
    std::string references;
    words >> interface >> destination >> gateway >> flags >> references >> uses >> metric >> mask;
    const auto has = std::strtoul(flags.c_str(), nullptr, 16);
    if (destination != "00000000" || mask != "00000000" || (has & RTF_UP) == 0 ||
        (has & RTF_REJECT) != 0)
      continue;
    if ((has & RTF_GATEWAY) != 0)
      return interface;
    if (without_gateway.empty())
      without_gateway = interface;
  }
  return without_gateway;
}

}  // namespace troupe::agent::address_template
