// Who is configured to connect to whom: the upstreams of proxies and the services of gateways.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/mesh/topology/service_address.hpp"
#include "messages/mesh/default_splits.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::topology {

// Gateways with wildcards multiply services, so a small configuration could make a huge graph.
inline constexpr std::size_t topology_edges_max = 200'000;

struct mesh_member {
  std::string name;
  std::string gateway_kind = {};
  bool is_transparent = false;  // any of its proxies
  bool is_native = false;
  std::set<service_address> upstreams = {};
  std::set<std::string> proxy_names = {};  // folded
};

struct declared_links {
  std::map<std::string, mesh_member> members;  // by folded name
  bool is_truncated = false;
};

// Only what the caller may read of the catalog and of the gateways' entries.
declared_links read_declared_links(const storage::read_transaction& txn,
                                   const std::string& datacenter, reads::acl_view& view);

// Whether the caller may read an instance, by its key in the service table.
bool shows_instance_at(const storage::read_transaction& txn, reads::acl_view& view,
                       std::string_view key, std::string_view service);

// Intentions apply to the service that a connection ends at, not to the name that was dialed.
class chain_targets {
 public:
  chain_targets(const storage::read_transaction& txn, std::string datacenter);

  bool has_routing(const std::string& service) const;
  // With failover targets. Valid as long as this object.
  const std::set<service_address>& of(const service_address& upstream);
  // After of(): for each split of the default route that stays in this datacenter and begins with a
  // subset, that target and its failover targets.
  using failover_list = std::vector<messages::ChainTarget>;
  const std::vector<failover_list>& default_subsets(const service_address& upstream) {
    return subsets_[upstream];
  }

 private:
  void add_subsets(const service_address& upstream, const messages::DiscoveryChain& chain);

  const storage::read_transaction& txn_;
  std::string datacenter_;
  std::map<service_address, std::set<service_address>> known_;
  std::map<service_address, std::vector<failover_list>> subsets_;
};

}  // namespace troupe::actors::topology
