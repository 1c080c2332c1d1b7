// What the leader has to change of the Raft configuration so that it agrees with the members. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "actors/cluster/servers/server_list.hpp"

namespace troupe::actors::servers {

struct server_change {
  messages::RaftServer server;
  bool removes = false;
  bool unless_it_responds = false;  // a removal that rests only on gossip's failure detector
};

// One at a time; unset: nothing. Those that left go first, so that they do not count for a majority
// that the next ones need. A server that failed stays: whether it is ever removed is autopilot's to
// say. Never removes `self`, or the IDs in `postponed`.
std::optional<server_change> next_change(const messages::RaftConfiguration& now,
                                         const server_list& members, const std::string& self,
                                         const std::set<std::string>& postponed = {});

}  // namespace troupe::actors::servers
