// Services that come and go at each agent's local registry. The catalog must follow.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>

#include "tests/simulation/requests/cluster.hpp"

namespace troupe::simulation {

class registrations {
 public:
  // `token` may write every node and service.
  registrations(universe& world, cluster& agents, std::string token);
  // Once the faults have been healed.
  void finish();

 private:
  using ports_by_service = std::map<std::string, int>;
  struct node {
    const agent* run = nullptr;
    ports_by_service registered = {};     // a killed agent forgets them
    std::set<std::string> changing = {};  // until the registry responds
  };

  node& node_at(host at);
  void keep_changing(host at);
  void change(host at);
  std::optional<ports_by_service> in_catalog(host at);

  universe& world_;
  cluster& agents_;
  std::string token_;
  std::array<node, remote> nodes_;  // of dc1
  int changes_ = 0;
  bool is_ending_ = false;
};

}  // namespace troupe::simulation
