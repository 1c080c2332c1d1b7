#include "actors/peering/context.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "messages/network/host_port.hpp"
#include "messages/peering/limits.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/peering/names.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/peering/read_peering.hpp"

namespace troupe::actors::peering {

namespace {

struct server_listener {
  std::string id;
  std::string lan;
  std::string wan;
};

std::vector<server_listener> server_listeners(const storage::read_transaction& txn) {
  m::ServiceSelection selection;
  selection.set_service("consul");
  m::ServiceNodes servers;
  storage::read_service_nodes(txn, selection, servers);
  std::vector<server_listener> all;
  for (const auto& server : servers.nodes()) {
    const auto port = server.service_meta().find("grpc_tls_port");
    if (port == server.service_meta().end())
      continue;
    const auto wan = server.tagged_addresses().find("wan");
    const bool has_wan = wan != server.tagged_addresses().end() && !wan->second.empty();
    all.push_back({server.id(), m::host_port(server.address(), port->second),
                   m::host_port(has_wan ? wan->second : server.address(), port->second)});
  }
  return all;
}

}  // namespace

m::PeerIdentity own_identity(const storage::read_transaction& txn, const local_server& self) {
  m::CaRoots ca;
  storage::read_ca_roots(txn, ca);
  m::PeerIdentity own;
  own.set_datacenter(self.datacenter);
  own.set_trust_domain(ca.trust_domain());
  own.set_server_name(m::peering::peering_server_name(self.datacenter, ca.trust_domain()));
  std::vector<m::CaRoot> roots(ca.roots().begin(), ca.roots().end());
  // A new secondary has a provisional CA, whose trust domain ends when the primary's arrives.
  if (self.is_secondary && std::ranges::none_of(roots, [](const m::CaRoot& root) {
        return root.active() && !root.signing_cert().empty();
      }))
    roots.clear();
  std::ranges::stable_sort(roots, std::greater(), [](const m::CaRoot& root) {
    return std::pair(root.active(), root.kept_until());
  });
  for (const auto& root : roots) {
    if (std::cmp_less(own.roots_size(), m::peering::peer_roots_max))
      own.add_roots(root.root_cert());
  }
  std::set<std::string> addresses;
  for (const auto& server : server_listeners(txn)) {
    if (server.id != self.id)
      addresses.insert(server.wan);
  }
  // A new leader is not in the catalog yet.
  addresses.insert(self.wan_address);
  for (const auto& address : addresses) {
    *own.add_server_addresses() = address;
    if (!check_addresses(own.server_addresses()))
      own.mutable_server_addresses()->RemoveLast();
  }
  return own;
}

std::string listener_of(const storage::read_transaction& txn, const std::string& server_id) {
  for (const auto& server : server_listeners(txn)) {
    if (server.id == server_id)
      return server.lan;
  }
  return {};
}

// After a failed read, the state machine refuses the second peering.
bool has_federated_peering(const peering_context& context, const m::PeerIdentity& peer) {
  const auto all = context.read(storage::read_peerings);
  return all && std::ranges::any_of(*all, [&](const m::Peering& each) {
           return m::peering::is_federated_with(each, peer);
         });
}

}  // namespace troupe::actors::peering
