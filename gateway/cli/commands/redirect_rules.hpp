// The packet filter rules that send a namespace's TCP traffic through its proxy. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/network/ip_network.hpp"

namespace troupe::gateway::cli {

// Only numbers reach the rules, so no argument can add to them.
struct number_range {
  std::uint32_t first = 0;
  std::uint32_t last = 0;
};

// "8080", "8000:8080" or "8000-8080".
std::optional<number_range> parse_number_range(std::string_view text, std::uint32_t max);

// Local and remote port.
using connection_ports = std::set<std::pair<std::uint32_t, std::uint32_t>>;

// The established outbound connections of these users in a table such as /proc/net/tcp.
connection_ports connections_of(const std::vector<number_range>& users, const std::string& table);

struct redirect_plan {
  int inbound_port = 0;
  int outbound_port = 0;
  std::vector<number_range> users;  // whose connections stay as they are: the proxy's, and others
  std::vector<number_range> excluded_inbound_ports;
  std::vector<number_range> excluded_outbound_ports;
  std::vector<messages::ip_network> excluded_networks;
  // With a port, only queries to this address are redirected. Without, all are sent to it.
  std::optional<messages::ip_network> dns_address;
  int dns_port = 0;
  // Of `users`. The kernel may not have tracked them, and would redirect their next inbound
  // segment. Exempting every segment but a SYN would let a forged one open a way past the proxy.
  connection_ports open_connections = {};
};

// Input for `iptables-restore --noflush`, with Consul's chains. `present` is the output of
// `iptables-save -t nat`: the rules of an earlier run are replaced.
std::string iptables_rules(const redirect_plan& plan, messages::ip_family family,
                           std::string_view present);

// Input for `nft -f`: replaces one table for both families.
std::string nftables_rules(const redirect_plan& plan);

}  // namespace troupe::gateway::cli
