#include "gateway/cli/commands/redirect_rules.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>

#include <fmt/format.h>

#include "messages/network/host_port.hpp"
#include "messages/network/socket_table.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::ip_family;

constexpr std::string_view redirect_chains[] = {"CONSUL_PROXY_INBOUND", "CONSUL_PROXY_IN_REDIRECT",
                                                "CONSUL_PROXY_OUTPUT", "CONSUL_PROXY_REDIRECT",
                                                "CONSUL_DNS_REDIRECT"};

std::string range_text(const number_range& range, char separator) {
  return range.first == range.last ? std::to_string(range.first)
                                   : fmt::format("{}{}{}", range.first, separator, range.last);
}

std::string masked_text(const messages::ip_network& network) {
  return messages::network_text(network.with_address(network.first()));
}

std::string dns_destination(const messages::ip_network& address, int port) {
  const auto host = messages::address_text(address);
  return port == 0 ? host : messages::host_port(host, static_cast<std::uint16_t>(port));
}

// Declaring a chain empties it, but the jumps to it remain.
std::string removal_of_jumps(std::string_view present) {
  std::string rules;
  while (!present.empty()) {
    const auto line = present.substr(0, present.find('\n'));
    present.remove_prefix(std::min(line.size() + 1, present.size()));
    const auto is_target = [line](std::string_view chain) {
      return line.ends_with(fmt::format(" -j {}", chain));
    };
    if ((line.starts_with("-A OUTPUT ") || line.starts_with("-A PREROUTING ")) &&
        std::ranges::any_of(redirect_chains, is_target))
      rules += fmt::format("-D{}\n", line.substr(2));
  }
  return rules;
}

std::string iptables_dns_rules(const messages::ip_network& address, int port) {
  const auto only = port == 0 ? "" : " -d " + messages::address_text(address);
  std::string rules;
  for (const char* protocol : {"udp", "tcp"})
    rules += fmt::format(
        "-A CONSUL_DNS_REDIRECT -p {0}{1} --dport 53 -j DNAT --to-destination {2}\n"
        "-A OUTPUT -p {0}{1} --dport 53 -j CONSUL_DNS_REDIRECT\n",
        protocol, only, dns_destination(address, port));
  return rules;
}

const char* nft_family(const messages::ip_network& network) {
  return network.family == ip_family::ipv4 ? "ip" : "ip6";
}

}  // namespace

std::optional<number_range> parse_number_range(std::string_view text, std::uint32_t max) {
  const auto parse = [](std::string_view digits, std::uint32_t& to) {
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), to);
    return read.ec == std::errc() && read.ptr == digits.data() + digits.size();
  };
  const auto mark = text.find_first_of(":-");
  number_range range;
  if (parse(text.substr(0, mark), range.first) &&
      parse(mark == std::string_view::npos ? text : text.substr(mark + 1), range.last) &&
      range.first <= range.last && range.last <= max)
    return range;
  return std::nullopt;
}

connection_ports connections_of(const std::vector<number_range>& users, const std::string& table) {
  connection_ports found;
  std::set<std::uint32_t> listeners;
  std::istringstream lines(table);
  for (const auto& entry : messages::parse_socket_table(lines)) {
    if (entry.is_listening)
      listeners.insert(entry.local.port);
    else if (entry.is_established && std::ranges::any_of(users, [&](auto each) {
               return each.first <= entry.user && entry.user <= each.last;
             }))
      found.emplace(entry.local.port, entry.remote.port);
  }
  std::erase_if(found, [&](const auto& each) { return listeners.contains(each.first); });
  return found;
}

std::string iptables_rules(const redirect_plan& plan, ip_family family, std::string_view present) {
  std::string rules = "*nat\n";
  for (const auto chain : redirect_chains)
    rules += fmt::format(":{} - [0:0]\n", chain);
  rules += removal_of_jumps(present);
  if (plan.dns_address && plan.dns_address->family == family)
    rules += iptables_dns_rules(*plan.dns_address, plan.dns_port);
  for (const auto& users : plan.users)
    rules += fmt::format("-A CONSUL_PROXY_OUTPUT -m owner --uid-owner {} -j RETURN\n",
                         range_text(users, '-'));
  for (const auto& network : plan.excluded_networks) {
    if (network.family == family)
      rules += fmt::format("-A CONSUL_PROXY_OUTPUT -d {} -j RETURN\n", masked_text(network));
  }
  for (const auto& ports : plan.excluded_outbound_ports)
    rules +=
        fmt::format("-A CONSUL_PROXY_OUTPUT -p tcp --dport {} -j RETURN\n", range_text(ports, ':'));
  for (const auto& ports : plan.excluded_inbound_ports)
    rules += fmt::format("-A CONSUL_PROXY_INBOUND -p tcp --dport {} -j RETURN\n",
                         range_text(ports, ':'));
  for (const auto& [local, remote] : plan.open_connections)
    rules += fmt::format("-A CONSUL_PROXY_INBOUND -p tcp --sport {} --dport {} ! --syn -j RETURN\n",
                         remote, local);
  return rules + fmt::format(
                     "-A CONSUL_PROXY_OUTPUT -d {} -j RETURN\n"
                     "-A CONSUL_PROXY_OUTPUT -j CONSUL_PROXY_REDIRECT\n"
                     "-A CONSUL_PROXY_REDIRECT -p tcp -j REDIRECT --to-ports {}\n"
                     "-A OUTPUT -p tcp -j CONSUL_PROXY_OUTPUT\n"
                     "-A CONSUL_PROXY_INBOUND -p tcp -j CONSUL_PROXY_IN_REDIRECT\n"
                     "-A CONSUL_PROXY_IN_REDIRECT -p tcp -j REDIRECT --to-ports {}\n"
                     "-A PREROUTING -p tcp -j CONSUL_PROXY_INBOUND\n"
                     "COMMIT\n",
                     family == ip_family::ipv4 ? "127.0.0.1" : "::1", plan.outbound_port,
                     plan.inbound_port);
}

std::string nftables_rules(const redirect_plan& plan) {
  // The table is added first so that it can be deleted, whether it was there or not.
  std::string rules =
      "add table inet troupe_proxy\n"
      "delete table inet troupe_proxy\n"
      "table inet troupe_proxy {\n"
      "chain inbound {\n"
      "type nat hook prerouting priority -100;\n";
  for (const auto& ports : plan.excluded_inbound_ports)
    rules += fmt::format("tcp dport {} return\n", range_text(ports, '-'));
  for (const auto& [local, remote] : plan.open_connections)
    rules += fmt::format("tcp sport {} tcp dport {} tcp flags & syn == 0 return\n", remote, local);
  rules += fmt::format("meta l4proto tcp redirect to :{}\n", plan.inbound_port);
  rules += "}\nchain outbound {\ntype nat hook output priority -100;\n";
  if (const auto& dns = plan.dns_address) {
    const auto only = plan.dns_port == 0 ? ""
                                         : fmt::format("{} daddr {} ", nft_family(*dns),
                                                       messages::address_text(*dns));
    for (const char* protocol : {"udp", "tcp"})
      rules += fmt::format("{}{} dport 53 dnat {} to {}\n", only, protocol, nft_family(*dns),
                           dns_destination(*dns, plan.dns_port));
  }
  for (const auto& users : plan.users)
    rules += fmt::format("meta skuid {} return\n", range_text(users, '-'));
  for (const auto& network : plan.excluded_networks)
    rules += fmt::format("{} daddr {} return\n", nft_family(network), masked_text(network));
  for (const auto& ports : plan.excluded_outbound_ports)
    rules += fmt::format("tcp dport {} return\n", range_text(ports, '-'));
  return rules + fmt::format(
                     "ip daddr 127.0.0.1 return\n"
                     "ip6 daddr ::1 return\n"
                     "meta l4proto tcp redirect to :{}\n"
                     "}}\n}}\n",
                     plan.outbound_port);
}

}  // namespace troupe::gateway::cli
