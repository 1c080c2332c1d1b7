// Finds the Kubernetes syncs whose heartbeats have stopped, or report refused writes. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "actors/problems/problem_list.hpp"

namespace troupe::actors::problems {

// Of a node that is in the catalog. See messages/catalog/kubernetes_sync.hpp.
struct sync_lock {
  std::string node;
  std::string heartbeat;
  bool is_held = false;
  bool has_instances = false;
};

class sync_heartbeats {
 public:
  // Without a leader no sync can write, so its timeout starts again afterwards.
  problem_set update(const std::vector<sync_lock>& locks, bool has_leader, moment now);

 private:
  struct last_heartbeat {
    std::string value;
    moment seen;
  };

  std::map<std::string, last_heartbeat> last_;  // by node
};

}  // namespace troupe::actors::problems
