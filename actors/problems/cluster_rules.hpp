// Finds the problems in what a server learns about its datacenter and others. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/problems/kinds.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/datacenter_status.pb.h"
#include "messages/cluster/replication.pb.h"
#include "messages/mesh/traffic.pb.h"
#include "messages/peering/peering_api.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::problems {

// The servers that have failed or left in gossip, which lists them for days.
class departed_servers {
 public:
  void set(const std::set<std::string>& names);
  // One is replaced, for good, once the cluster is complete without it.
  std::vector<std::string> unreplaced(const m::DatacenterStatus& status,
                                      std::size_t expected_voters);

 private:
  std::map<std::string, bool> is_replaced_;  // by name
};

// Unreachable servers, lost redundancy, mixed versions and backups, as seen from `own_node`.
// `departed` names the unreplaced ones that have failed or left. `has_lost_voters`: a quorum
// recovery has left only one.
problem_set server_problems(const m::DatacenterStatus& status, const std::string& own_node,
                            std::size_t expected_voters, std::vector<std::string> departed = {},
                            bool has_lost_voters = false);
problem_set autopilot_problems(const m::AutopilotState& state);
problem_set feature_level_problems(const m::RaftStatus& own);
problem_set datacenter_problems(const std::string& name, const m::result<m::RaftStatus>& probe);
problem_set peering_problems(const m::PeeringList& list, unix_time now);
problem_set replication_problems(const m::ReplicationStatus& status);
problem_set traffic_problems(const m::Traffic& traffic);
problem_set ca_problems(const m::CaRoots& roots, unix_time now);

}  // namespace troupe::actors::problems
