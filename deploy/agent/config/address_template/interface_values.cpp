// attr and math.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <iterator>

#include <fmt/format.h>
#include <net/if.h>

#include "deploy/agent/config/address_template/interface_lists.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent::address_template {

namespace {

using messages::errc;
using messages::failure;
using messages::go_quote;
using messages::result;

std::string flags_text(unsigned flags) {
  constexpr std::pair<unsigned, std::string_view> names[] = {{IFF_UP, "up"},
                                                             {IFF_BROADCAST, "broadcast"},
                                                             {IFF_LOOPBACK, "loopback"},
                                                             {IFF_POINTOPOINT, "pointtopoint"},
                                                             {IFF_MULTICAST, "multicast"},
                                                             {IFF_RUNNING, "running"}};
  std::string text;
  for (const auto& [flag, name] : names) {
    if ((flags & flag) != 0)
      text += (text.empty() ? "" : "|") + std::string(name);
  }
  return text.empty() ? "0" : text;
}

std::string octets(const ip_network& ip) {
  std::string text;
  for (int shift = ip.width() - 8; shift >= 0; shift -= 8)
    text += (text.empty() ? "" : " ") +
            std::to_string(static_cast<unsigned>(ip.address >> shift & 0xff));
  return text;
}

std::string size_text(const ip_network& ip) {
  const int bits = ip.width() - ip.prefix;
  return bits == 128 ? "340282366920938463463374607431768211456"
                     : fmt::to_string(ip_number{1} << bits);
}

std::string first_usable(const ip_network& ip) {
  const bool skips_network = ip.family == ip_family::ipv4 && ip.prefix < 31;
  return address_text(ip.with_address(ip.first() + (skips_network ? 1 : 0)));
}

std::string last_usable(const ip_network& ip) {
  const bool skips_broadcast = ip.family == ip_family::ipv4 && ip.prefix < 31;
  return address_text(ip.with_address(ip.last() - (skips_broadcast ? 1 : 0)));
}

struct attribute_row {
  std::string_view name;
  std::string (*of)(const ip_network&);
};

constexpr attribute_row attributes[] = {
    {"address", address_text},
    {"binary", [](const ip_network& ip) { return fmt::format("{:0{}b}", ip.address, ip.width()); }},
    {"first_usable", first_usable},
    {"hex",
     [](const ip_network& ip) { return fmt::format("{:0{}x}", ip.address, ip.width() / 4); }},
    {"host", address_text},
    {"last_usable", last_usable},
    {"mask_bits", [](const ip_network& ip) { return std::to_string(ip.prefix); }},
    {"netmask", [](const ip_network& ip) { return address_text(ip.with_address(ip.mask())); }},
    {"network", [](const ip_network& ip) { return address_text(ip.with_address(ip.first())); }},
    {"octets", octets},
    {"port", [](const ip_network&) { return std::string("0"); }},
    {"size", size_text},
    {"string", network_text},
    {"type",
     [](const ip_network& ip) {
       return std::string(ip.family == ip_family::ipv4 ? "IPv4" : "IPv6");
     }},
};

std::optional<std::int64_t> signed_number(std::string_view text) {
  if (!text.starts_with('+') && !text.starts_with('-'))
    return std::nullopt;
  text.remove_prefix(text.front() == '+' ? 1 : 0);
  std::int64_t number = 0;
  const auto* end = text.data() + text.size();
  const auto [stopped, why] = std::from_chars(text.data(), end, number);
  if (why != std::errc() || stopped != end)
    return std::nullopt;
  return number;
}

result<ip_network> shifted(const ip_network& ip, bool within_network, std::string_view operand) {
  const auto by = signed_number(operand);
  if (!by)
    return failure{errc::bad_request, go_quote(operand) + " is not a signed number"};
  constexpr auto ipv4_most = std::int64_t{1} << 32;
  if (ip.family == ip_family::ipv4 && (*by < -ipv4_most || *by >= ipv4_most))
    return failure{errc::bad_request, go_quote(operand) + " is outside the IPv4 address range"};
  const auto distance = static_cast<ip_number>(*by);
  return within_network ? ip.with_address(ip.first() | (distance & ~ip.mask()))
                        : ip.with_address(ip.address + distance);
}

result<ip_network> masked(const ip_network& ip, std::string_view operand) {
  int bits = -1;
  const auto* end = operand.data() + operand.size();
  const auto [stopped, why] = std::from_chars(operand.data(), end, bits);
  if (why != std::errc() || stopped != end || bits < 0 || bits > ip.width())
    return failure{errc::bad_request, go_quote(operand) + " is not a valid mask size"};
  const ip_network cut{ip.family, ip.address, bits};
  return ip_network{ip.family, cut.first(), std::min(bits, ip.prefix)};
}

}  // namespace

result<std::string> attribute(std::string_view name, const interface_address& of) {
  const auto wanted = messages::folded(name);
  if (wanted == "name")
    return of.interface_name;
  if (wanted == "flags")
    return flags_text(of.flags);
  const bool is_v4 = of.ip.family == ip_family::ipv4;
  if (is_v4 && wanted == "broadcast")
    return address_text(of.ip.with_address(of.ip.last()));
  if (wanted == (is_v4 ? "uint32" : "uint128"))
    return fmt::to_string(of.ip.address);
  const auto* known = std::find_if(std::begin(attributes), std::end(attributes),
                                   [&](const auto& each) { return each.name == wanted; });
  if (known == std::end(attributes))
    return failure{errc::bad_request, address_text(of.ip) + " has no attribute " + go_quote(name)};
  return known->of(of.ip);
}

result<interface_list> calculate(std::string_view operation, std::string_view operand,
                                 interface_list list) {
  const auto how = messages::folded(operation);
  if (how != "address" && how != "network" && how != "mask")
    return failure{errc::bad_request, "unknown math operation " + go_quote(operation)};
  for (auto& each : list) {
    auto made =
        how == "mask" ? masked(each.ip, operand) : shifted(each.ip, how == "network", operand);
    if (!made)
      return made.error();
    each.ip = *made;
  }
  return list;
}

}  // namespace troupe::agent::address_template
