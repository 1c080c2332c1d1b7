// Gives each port that a hosted proxy claims one owner: the earliest claimant. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/agent/registry/port_claims.hpp"

namespace troupe::actors {

struct port_conflict {
  port_claim claim;
  std::string owner;  // a service ID; empty: the agent
  bool is_own_upstream = false;

  std::string text(bool names_owner) const;
};

class port_owners {
 public:
  using claimants = std::map<std::string, port_claimant>;     // by service ID
  using conflict_map = std::map<std::string, port_conflict>;  // by the ID of the loser
  using queue_map = std::map<int, std::vector<std::string>>;  // by port: IDs, the earliest first
  using id_test = std::function<bool(const std::string& id)>;

  // `queues`: of the agent's previous run.
  port_owners(std::vector<port_claim> agent_listeners, queue_map queues);

  void put(const std::string& id, port_claimant claimant);
  void remove(const std::string& id);
  // Brings conflicts() and queues() up to date; false if no change concerned them. A service for
  // which `is_incomplete` holds may have more claims than are known, so it keeps its places.
  bool decide(const id_test& is_incomplete);

  // Why these cannot be registered: one would lose, or would make another service lose.
  std::optional<port_conflict> conflict_of(const claimants& added) const;

  const conflict_map& conflicts() const { return conflicts_; }
  const queue_map& queues() const { return queues_; }
  std::set<int> claimed_ports() const;

 private:
  bool concerns_hosted(const port_claimant& claimant) const;

  claimants claimants_;  // the agent has the empty ID
  queue_map queues_;
  conflict_map conflicts_;
  bool is_changed_ = true;
};

}  // namespace troupe::actors
