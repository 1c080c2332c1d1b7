// What only the leader of a datacenter does: the members of the cluster into the catalog, the first
// certificate authority, the end of old tombstones. It acts within the message that says it leads
// and stops with the one that says it does not. It holds no replicated state: every duty reads what
// is there and proposes what differs, so that doing it twice does nothing.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/cluster/interface.hpp"
#include "actors/cluster/leader/member_reconciler.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/limits/kv.hpp"

namespace troupe::actors {

struct leader_duties_settings {
  m::Node self;                 // this server as the catalog is to show it
  bool connect_enabled = true;  // else there is no certificate authority
  std::string ca_cluster_id;    // connect.ca_config.cluster_id; empty: a random one
  m::CaSettings ca_settings;    // of connect.ca_config; what an operator says later counts
  bool signs_nodes = false;     // agents have certificates of the CA
  bool is_secondary = false;
  bool access_control = false;     // else there are no policies and tokens
  std::string initial_management;  // the first token's secret; empty: somebody asks for one
  // Created where they do not exist.
  std::vector<std::shared_ptr<const m::ConfigEntry>> bootstrap_entries;
  std::chrono::nanoseconds expiry_interval = std::chrono::seconds{60};
  std::chrono::nanoseconds roots_interval = std::chrono::seconds{10};  // expiry, retired roots
  std::chrono::nanoseconds reconcile_interval = std::chrono::seconds{60};
  reconcile_options members;
  std::chrono::nanoseconds tombstone_interval = m::limits::tombstone_granularity;
  // A duty that failed is tried again after this, twice as much each time up to the maximum.
  std::chrono::nanoseconds retry_min = std::chrono::milliseconds{50};
  std::chrono::nanoseconds retry_max = std::chrono::seconds{10};
  // The CA on this server's disk, with its key, if there is one.
  std::function<std::optional<m::CaRootSet>()> local_ca = {};
};

leader_duties_actor start_leader_duties(const node_context& node, leader_duties_settings settings);

}  // namespace troupe::actors
