// Decides what to write, from Kubernetes' objects and the catalog's instances. Pure. A changed
// slice costs its own size, whatever the size of its Service or cluster.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "deploy/agent/kubernetes_sync/objects.hpp"

namespace troupe::agent::kubernetes_sync {

struct synced_instance {
  messages::NodeService service;  // without indexes
  std::string status;             // of its check; empty: it has none
};

// One transaction. It concerns one Service, so that a refusal holds up no other.
struct write_batch {
  std::string service;
  std::vector<synced_instance> written{};
  std::vector<synced_instance> removed{};
};

class sync_core {
 public:
  // Keys are object_key(). A deleted Service is unset, and a deleted slice empty.
  void set_service(const std::string& key, std::optional<service_template> wanted);
  void set_invalid_service(const std::string& key);
  void set_slice(const std::string& key, endpoint_slice slice);
  // All instances of the node; those of others are ignored. Refused Services are tried again.
  void set_catalog(std::vector<synced_instance> instances);

  // Only once all objects and the catalog are set: whatever else is stored gets removed. Report the
  // outcome with committed() or refused(), or with set_catalog() if it is unknown.
  std::optional<write_batch> next_batch();
  void committed(const write_batch& batch);
  void refused(const write_batch& batch);

 private:
  // The keys are instance IDs.
  struct service_state {
    std::optional<service_template> wanted;
    // Stored instances only follow their endpoints' readiness and removal, and none is added.
    bool is_frozen = false;
    // An endpoint can be in several slices while it moves.
    std::map<std::string, std::set<std::string>> slices_of;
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
  std::optional<synced_instance> desired(const std::string& key, const std::string& id) const;
  write_batch take_dirty(const std::string& key);

  std::map<std::string, service_state> services_;
  std::map<std::string, endpoint_slice> slices_;
  // They alternate, so that a long first sync or repair delays a watched change by one write.
  service_queue pending_;
  service_queue watched_;
  bool is_watched_turn_ = false;
  bool has_catalog_ = false;
};

}  // namespace troupe::agent::kubernetes_sync
