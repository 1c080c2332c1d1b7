// The health of the services in the graph. An instance is as bad as the worst check of its own, of
// its node and of its sidecar.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "actors/blocking_query/acl_view.hpp"
#include "messages/mesh/proxy_config.pb.h"
#include "messages/mesh/topology.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::topology {

class service_health {
 public:
  service_health(const storage::read_transaction& txn, reads::acl_view& view);

  // Sets Health, Instances and Failing, by the name, datacenter and peer.
  // Returns NoEndpoints for the edges that lead to it.
  std::string_view fill(messages::TopologyService& service);

  // Whether a proxy would find no healthy endpoint. False if ACLs hide an instance.
  bool lacks_endpoints(const messages::ChainTarget& target);

 private:
  enum class severity : std::uint8_t { passing, warning, critical };
  struct instances {
    std::unordered_map<std::string, severity> visible;  // by key
    bool has_hidden = false;
    // Among the instances that accept mesh connections for it.
    std::optional<severity> best_endpoint;
  };

  static severity severity_of(const std::string& status);
  severity at(const std::string& node, const std::string& id) const;
  instances read_local(const std::string& service);
  std::string_view why_no_endpoints(const std::string& service, const instances& found);
  void summarize(const instances& found, messages::TopologyService& service) const;
  instances read_imported(const std::string& peering_id, const std::string& service) const;

  const storage::read_transaction& txn_;
  reads::acl_view& view_;
  // By the key of an instance; a node's own checks have an empty ID. Without those that pass.
  std::unordered_map<std::string, severity> unhealthy_;
  std::unordered_map<std::string, bool> may_gateway_serve_;  // terminating gateways, by name
  std::unordered_map<std::string, bool> lacks_endpoints_;    // by target
};

}  // namespace troupe::actors::topology
