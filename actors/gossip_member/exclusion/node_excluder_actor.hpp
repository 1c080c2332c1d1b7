// On the leader: takes the observers' reports, and keeps the catalog's exclusions in line with the
// verdicts.
#pragma once

#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/gossip/exclusion_timing.hpp"

namespace troupe::actors::gossip::exclusion {

// While exclusion is off, it only removes another leader's exclusions. On every server it follows
// the datacenter's default, and passes that and the settings on to the pool.
node_excluder_actor start(const node_context& node, const messages::exclusion_options& options);

}  // namespace troupe::actors::gossip::exclusion
