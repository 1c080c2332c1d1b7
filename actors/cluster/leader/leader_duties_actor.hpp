// What only the leader of a datacenter does: the members of the cluster into the catalog, the first
// certificate authority, the end of old tombstones. It acts within the message that says it leads
// and stops with the one that says it does not. It holds no replicated state: every duty reads what
// is there and proposes what differs, so that doing it twice does nothing.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/actor_system.hpp>

#include "actors/cluster/interface.hpp"
#include "actors/cluster/leader/member_reconciler.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/runtime/latest.hpp"
#include "messages/limits/kv.hpp"

namespace troupe::messages {
class ConfigEntry;  // NOLINT(readability-identifier-naming)
}  // namespace troupe::messages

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
};

// The settings that a reload replaces.
struct reloaded_duties {
  m::Node self;
  std::vector<std::shared_ptr<const m::ConfigEntry>> bootstrap_entries;
};

struct leader_duties_needs {
  raft_peer_actor raft_peer;  // subscribed to for the leadership, asked for the applied index
  router_actor router;
  const storage::environment* state = nullptr;
  std::function<std::int64_t()> unix_now_s;
  gossip_member_actor pool = {};  // subscribed to for its members
  // Tells when the state is replaced by a saved one, which lacks what was done since.
  state_machine_actor state_machine = {};
  // The CA on this server's disk, with its key, if there is one.
  std::function<std::optional<m::CaRootSet>()> local_ca = {};
  // Send a DutyTick after storing a value.
  std::shared_ptr<const latest<reloaded_duties>> reloaded =
      std::make_shared<latest<reloaded_duties>>();
  std::function<std::string()> new_id = {};  // needed with initial_management
};

leader_duties_actor spawn_leader_duties(caf::actor_system& system, leader_duties_settings settings,
                                        leader_duties_needs needs);

}  // namespace troupe::actors
