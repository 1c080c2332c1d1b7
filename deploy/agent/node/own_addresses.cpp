#include "deploy/agent/node/own_addresses.hpp"

#include <algorithm>
#include <cerrno>

#include <fmt/core.h>
#include <sys/socket.h>

#include "actors/gossip_member/condition_kinds.hpp"
#include "actors/mesh/mesh_proxy/native_address.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/address_template/local_network.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/agent_listeners.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::agent {

std::vector<actors::port_claim> listener_claims_of(const agent_config& config) {
  std::vector<actors::port_claim> claims;
  const auto add = [&claims](const std::vector<std::string>& hosts, int port) {
    for (const auto& host : hosts) {
      if (port > 0 && !host.starts_with("unix://"))
        claims.push_back({.host = host, .port = port});
    }
  };
  const auto& addresses = config.addresses;
  add(addresses.http, config.ports.http);
  add(addresses.https, config.ports.https);
  add(addresses.dns, config.ports.dns);
  add(addresses.dns, config.ports.dns_tls);
  add(addresses.grpc, config.ports.grpc);
  add(addresses.grpc_tls, config.ports.grpc_tls);
  add({config.serf_lan}, config.ports.serf_lan);
  if (config.server) {
    add({config.serf_wan}, config.ports.serf_wan);
    add({config.bind_addr}, config.ports.server);
  }
  return claims;
}

void add_ipv6_loopback(const agent_config& config, std::string_view name,
                       const std::function<messages::result<void>(const std::string&)>& listen) {
  const std::string loopback = "::1";
  const auto all = planned_listeners(config);
  const auto own = std::ranges::find_if(all, [&](const planned_listener& one) {
    return one.name == name && one.address == "0.0.0.0" && one.port > 0;
  });
  if (own == all.end() || std::ranges::any_of(all, [&](const planned_listener& one) {
        return one.port == own->port && (one.address == loopback || one.address == "::");
      }))
    return;
  // A client that falls back to 127.0.0.1 would connect to ::1 instead, and lose its write access.
  if (const auto& writers = config.http_config.allow_write_http_from;
      !name.starts_with("dns") && writers.allows("127.0.0.1") && !writers.allows(loopback))
    return;
  const auto listening = listen(loopback);
  if (!listening &&
      std::ranges::any_of(address_template::read_local_network().addresses, [&](const auto& one) {
        return address_template::address_text(one.ip) == loopback;
      }))
    actors::log::warn("agent: ports.{}: serving IPv4 only: {}", name, listening.error().detail);
}

bool may_be_local_address(const std::string& host) {
  const auto address = actors::mesh_proxy::native_address::of({.host = host});
  if (!address || host.starts_with("127."))
    return true;
  const storage::owned_descriptor probe(
      ::socket(address->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return probe.value() < 0 || ::bind(probe.value(), address->get(), address->size) == 0 ||
         errno != EADDRNOTAVAIL;
}

address_watch::address_watch(const agent_config& config) {
  const auto add = [this](std::string_view setting, const std::string& address, bool is_for_lan) {
    if (!is_any_ip(address) && may_be_local_address(address))
      addresses_.try_emplace(address, own_address{setting, is_for_lan});
  };
  add("bind_addr", config.bind_addr, true);
  add("advertise_addr", config.advertise_addr, true);
  add("serf_lan", config.serf_lan, true);
  add("advertise_addr_wan", config.advertise_addr_wan, false);
  if (config.server && config.ports.serf_wan > 0)
    add("serf_wan", config.serf_wan, false);
}

std::vector<actors::condition> address_watch::conditions() const {
  std::vector<actors::condition> found;
  for (const auto& [address, use] : addresses_) {
    if (!may_be_local_address(address))
      found.push_back(
          {.kind = actors::condition_kinds::gossip,
           .subject = address,
           .title = "The address " + address + " of {node} is no longer on an interface",
           .cause = fmt::format("The agent has used it as {} since its start, so other agents and "
                                "DNS responses may still point to it",
                                use.setting),
           .is_critical = use.is_for_lan,
           .remedy = "address"});
  }
  return found;
}

}  // namespace troupe::agent
