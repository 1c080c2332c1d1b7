// On servers: which services are exported to which peers, and where a peer's connections go.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "messages/config_entry/chain_entries.hpp"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/peering/peering.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::reads {

struct export_split {
  double weight = 0;
  std::vector<messages::ChainTarget> targets;  // the first, then where it fails over to
};

class mesh_exports {
 public:
  explicit mesh_exports(const storage::read_transaction& txn);

  // Established ones, by name.
  const std::map<std::string, messages::Peering>& peerings() const { return peerings_; }
  bool is_empty() const { return named_.empty() && of_wildcard_.empty(); }
  // Among peerings().
  std::set<std::string> peers_of(const std::string& service) const;
  // In lower case, one for each name in the entry, "*" too, and each of its peers.
  std::vector<std::string> server_names(const std::string& trust_domain) const;

  // The default splits of its chain, without targets in other datacenters, in peers or outside the
  // mesh: a peer's connection never leaves this datacenter.
  std::vector<export_split> splits_of(const std::string& service, const std::string& datacenter,
                                      const std::string& trust_domain);
  // In lower case: the service, and those whose chains may lead to it.
  std::set<std::string> sources_of(const std::string& service) const;

  // Of everything above.
  std::vector<std::string> topics() const;

 private:
  const storage::read_transaction& txn_;
  messages::config_entries::chain_entries entries_;
  std::map<std::string, messages::Peering> peerings_;
  std::map<std::string, std::set<std::string>> named_;
  std::set<std::string> of_wildcard_;
};

}  // namespace troupe::actors::reads
