#include "deploy/agent/config/address_template/set_apart.hpp"

#include <algorithm>
#include <iterator>

#include "messages/ensure.hpp"

namespace troupe::agent::address_template {

namespace {

struct rfc_row {
  std::string_view rfc;
  std::string_view networks;
};

// As go-sockaddr has them, so that a template finds here what it finds there.
constexpr rfc_row rfcs[] = {
    {"919", "255.255.255.255/32"},
    {"1112", "224.0.0.0/4"},
    {"1122", "0.0.0.0/8 127.0.0.0/8"},
    {"1918", "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16"},
    {"2544", "198.18.0.0/15"},
    {"2765", "::ffff:0:0/96"},
    {"2928", "2001::/16"},
    {"3056", "2002::/16"},
    {"3068", "192.88.99.0/24 2002:c058:6301::/120"},
    {"3171", "224.0.0.0/4"},
    {"3330",
     "0.0.0.0/8 10.0.0.0/8 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.2.0/24 192.88.99.0/24 "
     "192.168.0.0/16 198.18.0.0/15 224.0.0.0/4 240.0.0.0/4"},
    {"3849", "2001:db8::/32"},
    {"3927", "169.254.0.0/16"},
    {"4038", "::ffff:0:0/96"},
    {"4193", "fc00::/7"},
    {"4291", "::/128 ::1/128 ::/96 ::ffff:0:0/96 fe80::/10 fec0::/10 ff00::/8"},
    {"4380", "2001::/32"},
    {"4773", "2001::/23"},
    {"4843", "2001:10::/28"},
    {"5180", "2001:200::/48"},
    {"5735", "192.0.2.0/24 198.51.100.0/24 203.0.113.0/24 198.18.0.0/15"},
    {"5737", "192.0.2.0/24 198.51.100.0/24 203.0.113.0/24"},
    {"6052", "64:ff9b::/96"},
    {"6333", "192.0.0.0/29"},
    {"6598", "100.64.0.0/10"},
    {"6666", "100::/64"},
    {"6890",
     "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 "
     "192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 "
     "240.0.0.0/4 255.255.255.255/32 "
     "::1/128 ::/128 64:ff9b::/96 ::ffff:0:0/96 100::/64 2001::/16 2002::/16 fc00::/7 fe80::/10"},
    {"7335", "192.0.0.0/29"},
};

// Those of RFC 6890 that no router passes on.
constexpr std::string_view not_forwarded =
    "0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 192.0.0.0/24 192.0.2.0/24 198.51.100.0/24 "
    "203.0.113.0/24 240.0.0.0/4 255.255.255.255/32 "
    "::1/128 ::/128 ::ffff:0:0/96 2001:db8::/32 2001:10::/28 fe80::/10";

}  // namespace

bool is_in_any(std::string_view networks, const ip_network& ip) {
  while (!networks.empty()) {
    const auto end = std::min(networks.find(' '), networks.size());
    const auto network = parse_ip_network(networks.substr(0, end));
    messages::ensure(network.has_value());
    if (network->contains(ip))
      return true;
    networks.remove_prefix(std::min(end + 1, networks.size()));
  }
  return false;
}

std::optional<std::string_view> networks_of_rfc(std::string_view rfc) {
  const auto* row = std::find_if(std::begin(rfcs), std::end(rfcs),
                                 [rfc](const rfc_row& each) { return each.rfc == rfc; });
  if (row == std::end(rfcs))
    return std::nullopt;
  return row->networks;
}

bool is_special(const ip_network& ip) {
  return is_in_any(networks_of_rfc("6890").value_or(""), ip);
}

bool is_forwardable(const ip_network& ip) {
  return !is_in_any(not_forwarded, ip);
}

}  // namespace troupe::agent::address_template
