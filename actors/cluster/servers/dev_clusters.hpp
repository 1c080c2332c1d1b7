// How -dev servers that meet in one gossip pool end as one cluster. Pure.
//
// Each may have elected itself before they meet. Their data is disposable, so all clusters but one
// yield: their servers restart without it, and the remaining leader adds them.
#pragma once

#include <string>
#include <vector>

#include "actors/cluster/servers/first_servers.hpp"

namespace troupe::actors::servers {

// For a -dev server that has not bootstrapped. False: another server leads, or is to elect itself.
bool may_elect_itself(const std::string& self, const std::vector<peer_status>& peers);

// The leader to whose cluster this server yields; null: none. Only a cluster of -dev servers
// yields: to one with other servers, to an older one, or to any once it has lost its quorum.
const server_member* leader_to_yield_to(const server_list& known, const messages::RaftStatus& own,
                                        bool has_lost_quorum,
                                        const std::vector<peer_status>& peers);

}  // namespace troupe::actors::servers
