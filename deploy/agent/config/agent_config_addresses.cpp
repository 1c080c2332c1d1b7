// Where this node listens, the addresses that it advertises, and those that it joins.
#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "deploy/agent/config/address_template/local_network.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/agent_config_steps.hpp"
#include "deploy/agent/config/agent_listeners.hpp"

namespace troupe::agent {

namespace {

using messages::errc;
using messages::failure;
using messages::result;

// A template that matches nothing gives `otherwise`.
result<void> expand_in_place(const std::string& key, std::string& address,
                             const std::string& otherwise, const address_source& local) {
  auto ip = expand_address(key, address, local);
  if (!ip)
    return ip.error();
  address = ip->empty() ? otherwise : *ip;
  return {};
}

bool is_ipv6_text(const std::string& ip) {
  return ip.find(':') != std::string::npos;
}

// Directly, or through NAT.
bool may_reach(const std::string& address, const std::string& bind, const address_source& local) {
  if (bind == "::" || bind == address)
    return true;
  if (is_ipv6_text(bind) != is_ipv6_text(address) || bind.starts_with("127.") || bind == "::1")
    return false;
  return is_any_ip(bind) || std::ranges::none_of(local.network.addresses, [&](const auto& each) {
           return address_template::address_text(each.ip) == address;
         });
}

// The advertise settings of the LAN or the WAN.
struct advertised {
  std::string key;
  std::string tag;
  bool is_given;
  std::string& address;
  std::string& ipv4;
  std::string& ipv6;
  const std::string& gossip_bind;
};

// Releases up to 0.12 advertised a family's address in place of an unset main one. That stays
// wherever it can have worked; otherwise, as in Consul, it is only a tagged address.
result<void> take_advertised(const advertised& own, const result<std::string>& otherwise,
                             const address_source& local,
                             std::map<std::string, std::string>& tagged) {
  std::map<std::string, std::string> by_family;
  for (const auto& [suffix, address] :
       {std::pair("_ipv4", &own.ipv4), std::pair("_ipv6", &own.ipv6)}) {
    const auto key = own.key + suffix;
    const bool is_ipv6 = address == &own.ipv6;
    const bool stands_in = !own.is_given && (!is_ipv6 || own.ipv4.empty());
    if (auto done = expand_in_place(key, *address, {}, local); !done) {
      if (stands_in)
        return done;
      local.warnings->push_back(done.error().detail + "; it is ignored");
      address->clear();
    }
    if (address->empty())
      continue;
    if (is_ipv6_text(*address) == is_ipv6 && !is_any_ip(*address))
      by_family[own.tag + suffix] = *address;
    else
      local.warnings->push_back(
          fmt::format("{}: {} is not an IPv{} address of a host", key, *address, is_ipv6 ? 6 : 4));
    if (stands_in &&
        (!otherwise || (*otherwise != *address && may_reach(*address, own.gossip_bind, local)))) {
      own.address = *address;
      local.warnings->push_back(fmt::format(
          "{}: other agents dial this address, unlike in Consul. Set {} to choose theirs", key,
          own.key));
    }
  }
  if (auto done = expand_in_place(own.key, own.address, otherwise ? *otherwise : "", local); !done)
    return done;
  if (own.address.empty())
    return otherwise.error();
  by_family.emplace(own.tag + (is_ipv6_text(own.address) ? "_ipv6" : "_ipv4"), own.address);
  by_family.emplace(own.tag, own.address);
  by_family.merge(tagged);
  tagged = std::move(by_family);
  return {};
}

result<void> take_node_addresses(const address_source& local, agent_config& to) {
  if (auto done = expand_in_place("bind_addr", to.bind_addr, {}, local); !done)
    return done;
  if (to.bind_addr.empty())
    return failure{errc::bad_request, local.warnings->back()};
  for (const auto& [key, bind] :
       {std::pair("serf_lan", &to.serf_lan), std::pair("serf_wan", &to.serf_wan)}) {
    if (auto done = expand_in_place(key, *bind, to.bind_addr, local); !done)
      return done;
  }
  if (auto done = take_advertised(
          {"advertise_addr", "lan", to.source.has_advertise_addr(), to.advertise_addr,
           to.advertise_addr_ipv4, to.advertise_addr_ipv6, to.serf_lan},
          detect_advertise(to.bind_addr, local), local, to.tagged_addresses);
      !done)
    return done;
  return take_advertised(
      {"advertise_addr_wan", "wan", to.source.has_advertise_addr_wan(), to.advertise_addr_wan,
       to.advertise_addr_wan_ipv4, to.advertise_addr_wan_ipv6, to.serf_wan},
      to.advertise_addr, local, to.tagged_addresses);
}

result<void> take_client_addresses(const address_source& local, agent_config& to) {
  const auto& given = to.source.addresses();
  auto& own = to.addresses;
  for (const auto& [key, is_given, list] :
       {std::tuple("client_addr", true, &to.client_addr),
        std::tuple("addresses.http", given.has_http(), &own.http),
        std::tuple("addresses.https", given.has_https(), &own.https),
        std::tuple("addresses.grpc", given.has_grpc(), &own.grpc),
        std::tuple("addresses.grpc_tls", given.has_grpc_tls(), &own.grpc_tls),
        std::tuple("addresses.dns", given.has_dns(), &own.dns)}) {
    const bool is_grpc = list == &own.grpc || list == &own.grpc_tls;
    const auto expanded = is_given ? expand_addresses(key, list->front(), local) : to.client_addr;
    if (!expanded && !is_grpc)
      return expanded.error();
    if (!expanded)
      to.warnings.push_back(std::string(key) + ": not listening: " + expanded.error().detail);
    *list = expanded ? *expanded : std::vector<std::string>();
    if (is_grpc && !is_given)  // a socket file of client_addr belongs to the HTTP API
      std::erase_if(*list, [](const auto& address) { return address.starts_with("unix://"); });
  }
  return {};
}

result<void> expand_all_places(const address_source& local, agent_config& to) {
  const std::pair<const char*, std::vector<std::string>&> lists[] = {
      {"retry_join", to.retry_join},
      {"retry_join_wan", to.retry_join_wan},
      {"recursors", to.recursors}};
  for (const auto& [key, list] : lists) {
    auto places = expand_places(key, list, local);
    if (!places)
      return places.error();
    list = *std::move(places);
    if (auto done = check_cloud_entries(key, list, *local.warnings); !done)
      return done;
  }
  if (auto done = check_cloud_entries("auto_config.server_addresses", to.enrollment.servers,
                                      *local.warnings);
      !done)
    return done;
  if (auto done = check_joins("retry_join", to.retry_join); !done)
    return done;
  return check_joins("retry_join_wan", to.retry_join_wan);
}

}  // namespace

result<void> take_addresses(agent_config& to) {
  const address_source local{address_template::read_local_network(), &to.warnings};
  for (const auto step : {take_node_addresses, take_client_addresses}) {
    if (auto done = step(local, to); !done)
      return done;
  }
  close_unusable_grpc_ports(to);
  return expand_all_places(local, to);
}

}  // namespace troupe::agent
