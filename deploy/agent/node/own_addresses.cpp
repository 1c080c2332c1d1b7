#include "deploy/agent/node/own_addresses.hpp"

#include <cerrno>

#include <sys/socket.h>

#include "actors/mesh_proxy/native_address.hpp"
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

bool may_be_local_address(const std::string& host) {
  const auto address = actors::mesh_proxy::native_address::of({.host = host});
  if (!address || host.starts_with("127."))
    return true;
  const storage::owned_descriptor probe(
      ::socket(address->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return probe.value() < 0 || ::bind(probe.value(), address->get(), address->size) == 0 ||
         errno != EADDRNOTAVAIL;
}

}  // namespace troupe::agent
