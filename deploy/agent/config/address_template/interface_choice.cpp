// include and exclude.
#include <algorithm>
#include <charconv>
#include <functional>
#include <iterator>
#include <vector>

#include <net/if.h>

#include "deploy/agent/config/address_template/interface_lists.hpp"
#include "deploy/agent/config/address_template/set_apart.hpp"
#include "messages/filter/go_regexp.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent::address_template {

namespace {

using messages::errc;
using messages::failure;
using messages::go_quote;
using messages::result;

using test = std::function<bool(const interface_address&)>;

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (;;) {
    const auto end = text.find(separator);
    parts.emplace_back(text.substr(0, end));
    if (end == std::string_view::npos)
      return parts;
    text.remove_prefix(end + 1);
  }
}

choice choose_by(const std::vector<test>& alternatives, const interface_list& from) {
  choice made;
  for (const auto& fits : alternatives) {
    for (const auto& each : from)
      (fits(each) ? made.included : made.excluded).push_back(each);
  }
  return made;
}

result<choice> choose_by_pattern(std::string_view pattern, const interface_list& from,
                                 const std::function<std::string(const interface_address&)>& of) {
  const auto compiled = messages::filter::compile_go_regexp(pattern);
  if (!compiled)
    return compiled.error();
  return choose_by(
      {[&](const auto& each) { return messages::filter::matches_anywhere(**compiled, of(each)); }},
      from);
}

result<choice> choose_by_network(std::string_view wanted, const interface_list& from) {
  std::vector<test> alternatives;
  for (const auto& text : split(wanted, '|')) {
    const auto network = parse_ip_network(text);
    if (!network)
      return failure{errc::bad_request, go_quote(text) + " is not a valid network"};
    alternatives.emplace_back([of = *network](const auto& each) { return of.contains(each.ip); });
  }
  return choose_by(alternatives, from);
}

result<choice> choose_by_rfc(std::string_view wanted, const interface_list& from) {
  std::vector<test> alternatives;
  for (const auto& rfc : split(wanted, '|')) {
    const auto networks = networks_of_rfc(rfc);
    if (!networks)
      return failure{errc::bad_request, "RFC " + go_quote(rfc) + " is not known"};
    alternatives.emplace_back(
        [of = *networks](const auto& each) { return is_in_any(of, each.ip); });
  }
  return choose_by(alternatives, from);
}

result<choice> choose_by_size(std::string_view wanted, const interface_list& from) {
  int bits = -1;
  const auto* end = wanted.data() + wanted.size();
  const auto [stopped, why] = std::from_chars(wanted.data(), end, bits);
  const bool fits = why == std::errc() && stopped == end && bits >= 0 &&
                    std::all_of(from.begin(), from.end(),
                                [bits](const auto& each) { return bits <= each.ip.width(); });
  if (!fits)
    return failure{errc::bad_request, go_quote(wanted) + " is not a valid mask size"};
  return choose_by({[bits](const auto& each) { return each.ip.prefix == bits; }}, from);
}

// Here each interface is held against all types before the next one is.
result<choice> choose_by_type(std::string_view wanted, const interface_list& from) {
  const auto types = split(messages::folded(wanted), '|');
  for (const auto& type : types) {
    if (type != "ip" && type != "ipv4" && type != "ipv6" && type != "unix")
      return failure{errc::bad_request, "unsupported type " + go_quote(type)};
  }
  choice made;
  for (const auto& each : from) {
    const auto* const own = each.ip.family == ip_family::ipv4 ? "ipv4" : "ipv6";
    for (const auto& type : types)
      (type == "ip" || type == own ? made.included : made.excluded).push_back(each);
  }
  return made;
}

// A flag is one of the interface, or a kind of address, or either.
struct flag_meaning {
  std::string_view name;
  unsigned interface_flag;
  std::string_view networks;
};

constexpr flag_meaning known_flags[] = {
    {"broadcast", IFF_BROADCAST, ""},
    {"down", 0, ""},
    {"interface-local multicast", 0, "ff01::/16"},
    {"link-local multicast", 0, "224.0.0.0/24 ff02::/16"},
    {"link-local unicast", 0, "169.254.0.0/16 fe80::/10"},
    {"loopback", IFF_LOOPBACK, "127.0.0.0/8 ::1"},
    {"multicast", IFF_MULTICAST, "224.0.0.0/4 ff00::/8"},
    {"point-to-point", IFF_POINTOPOINT, ""},
    {"unspecified", 0, "0.0.0.0 ::"},
    {"up", IFF_UP, ""},
};
constexpr std::string_view not_global_unicast =
    "0.0.0.0 127.0.0.0/8 169.254.0.0/16 224.0.0.0/4 255.255.255.255 :: ::1 fe80::/10 ff00::/8";

// The interface has all the flags that are asked for, or the address is of one of the kinds.
result<choice> choose_by_flags(std::string_view wanted, const interface_list& from) {
  unsigned interface_flags = 0;
  bool asks_interface = false;
  std::vector<test> kinds;
  for (const auto& name : split(messages::folded(wanted), '|')) {
    if (name == "forwardable") {
      kinds.emplace_back([](const auto& each) { return is_forwardable(each.ip); });
      continue;
    }
    if (name == "global unicast") {
      kinds.emplace_back(
          [](const auto& each) { return !is_in_any(not_global_unicast, each.ip.host()); });
      continue;
    }
    const auto* known = std::find_if(std::begin(known_flags), std::end(known_flags),
                                     [&](const auto& each) { return each.name == name; });
    if (known == std::end(known_flags))
      return failure{errc::bad_request, "unknown interface flag " + go_quote(name)};
    interface_flags |= known->interface_flag;
    asks_interface = asks_interface || known->interface_flag != 0 || known->networks.empty();
    if (!known->networks.empty())
      kinds.emplace_back(
          [known](const auto& each) { return is_in_any(known->networks, each.ip.host()); });
  }
  return choose_by({[&](const auto& each) {
                     return (asks_interface && (each.flags & interface_flags) == interface_flags) ||
                            std::any_of(kinds.begin(), kinds.end(),
                                        [&](const test& fits) { return fits(each); });
                   }},
                   from);
}

}  // namespace

result<choice> choose(std::string_view selector, std::string_view wanted,
                      const interface_list& from) {
  const auto by = messages::folded(selector);
  if (by == "address")
    return choose_by_pattern(wanted, from, [](const auto& each) { return network_text(each.ip); });
  if (by == "name")
    return choose_by_pattern(wanted, from, [](const auto& each) { return each.interface_name; });
  if (by == "port")  // interfaces have none
    return choose_by_pattern(wanted, from, [](const auto&) { return std::string("0"); });
  if (by == "flag" || by == "flags")
    return choose_by_flags(wanted, from);
  if (by == "network")
    return choose_by_network(wanted, from);
  if (by == "rfc" || by == "rfcs")
    return choose_by_rfc(wanted, from);
  if (by == "size")
    return choose_by_size(wanted, from);
  if (by == "type")
    return choose_by_type(wanted, from);
  return failure{errc::bad_request, "unknown selector " + go_quote(selector)};
}

}  // namespace troupe::agent::address_template
