// Decides what to write, from Kubernetes' objects and the catalog's instances. Pure. A changed
// slice costs its own size, whatever the size of its Service or cluster.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "deploy/agent/kubernetes_sync/objects.hpp"

namespace troupe::agent::kubernetes_sync {

struct synced_instance {
  messages::NodeService service;  // without indexes
  std::string status;             // of its check; empty: it has none
  std::string output;
};

// A Service and its slices do not change together. An instance keeps its port for this long after
// its endpoint has lost it, and for as long as no ready endpoint has it.
inline constexpr std::chrono::seconds port_change_grace{30};

// One transaction. It concerns one Service, so that a refusal holds up no other.
struct write_batch {
  std::string service;
  std::vector<synced_instance> written{};
  std::vector<synced_instance> removed{};
};

class sync_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // Keys are object_key(). A deleted Service is unset, and a deleted slice empty.
  void set_service(const std::string& key, std::optional<service_template> wanted);
  void set_invalid_service(const std::string& key);
  void set_slice(const std::string& key, endpoint_slice slice);
  // Unless it is empty, it replaces the Service's slices. Call it with each change of a Service.
  void set_external_name(const std::string& key, endpoint_slice host);
  // All instances of the node; those of others are ignored. Refused Services are tried again.
  void set_catalog(std::vector<synced_instance> instances);

  // Only once all objects and the catalog are set: whatever else is stored gets removed. Report the
  // outcome with committed() or refused(), or with set_catalog() if it is unknown.
  std::optional<write_batch> next_batch(time_point now);
  void committed(const write_batch& batch);
  void refused(const write_batch& batch);
  // Whether a refusal has left a stored instance with the wrong health, or without its pod.
  bool has_outdated_instances() const { return !outdated_.empty(); }

 private:
  // The keys are instance IDs, unless noted.
  struct service_state {
    std::optional<service_template> wanted;
    // Stored instances only follow their endpoints' readiness and removal, and none is added.
    bool is_frozen = false;
    // An endpoint can be in several slices while it moves.
    std::map<std::string, std::set<std::string>> slices_of;
    // The slices and addresses of each pod: one for each IP family.
    std::map<std::string, std::set<std::pair<std::string, std::string>>> addresses_of_pod;
    std::map<std::string, int> ready_with_port;  // by the port's name
    std::map<std::string, synced_instance> stored;
    std::set<std::string> dirty;
  };

  // Services, which take turns.
  struct service_queue {
    std::set<std::string> keys;
    std::string last;
  };

  void enqueue_change(const std::string& key);
  service_state& mark_all_dirty(const std::string& key);
  void index_endpoint(const std::string& key, const std::string& slice, const std::string& address,
                      const slice_endpoint& endpoint, bool is_added);
  const slice_endpoint* best_endpoint(const std::string& key, const std::string& id) const;
  std::optional<synced_instance> desired(const std::string& key, const std::string& id,
                                         time_point now);
  std::optional<std::int32_t> port_of(const std::string& key, const std::string& id,
                                      const slice_endpoint& endpoint, time_point now);
  static std::string other_family_address(const service_state& state, const std::string& address,
                                          const slice_endpoint& endpoint);
  void expire_port_graces(time_point now);
  write_batch take_dirty(const std::string& key, time_point now);

  std::map<std::string, service_state> services_;
  std::map<std::string, endpoint_slice> slices_;
  std::set<std::string> outdated_;  // instance IDs
  // When each port_change_grace ends, by Service and instance ID.
  std::map<std::pair<std::string, std::string>, time_point> port_graces_;
  // They alternate, so that a long first sync or repair delays a watched change by one write.
  service_queue pending_;
  service_queue watched_;
  bool is_watched_turn_ = false;
  bool has_catalog_ = false;
};

}  // namespace troupe::agent::kubernetes_sync
