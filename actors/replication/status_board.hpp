// The latest status of each replicator of this server, for any thread to read.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "actors/runtime/latest.hpp"
#include "messages/cluster/replication.pb.h"

namespace troupe::actors::replication {

class status_board {
 public:
  using slot = std::shared_ptr<latest<messages::ReplicatorStatus>>;

  // Only on the thread that starts the replicators.
  slot add_slot() {
    auto all = std::make_shared<std::vector<slot>>(*slots_.load());
    auto added = all->emplace_back(std::make_shared<slot::element_type>());
    slots_.store(std::move(all));
    return added;
  }
  void add_to(messages::ReplicationStatus& out) const {
    const auto all = slots_.load();
    for (const auto& each : *all) {
      if (const auto status = each->load())
        *out.add_replicators() = *status;
    }
  }

 private:
  latest<std::vector<slot>> slots_{std::make_shared<const std::vector<slot>>()};
};

}  // namespace troupe::actors::replication
