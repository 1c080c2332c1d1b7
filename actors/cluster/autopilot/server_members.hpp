// What the gossip pool says of the servers. Pure.
//
// A server that was renamed is in the pool under its old name too, until that is forgotten. Which
// of its names live says how it does.
#pragma once

#include <vector>

#include "actors/cluster/autopilot/autopilot_core.hpp"
#include "messages/agent/agent.pb.h"

namespace troupe::actors::autopilot {

void add_members(const messages::Members& members, std::vector<server_facts>& servers);

}  // namespace troupe::actors::autopilot
