// On the leader: takes the observers' reports, and keeps the catalog's exclusions in line with the
// verdicts.
#pragma once

#include <optional>

#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/gossip/exclusion_timing.hpp"

namespace troupe::actors::gossip::exclusion {

// Without a timing the setting is off, and it only removes another leader's exclusions.
node_excluder_actor start(const node_context& node,
                          std::optional<messages::exclusion_timing> timing);

}  // namespace troupe::actors::gossip::exclusion
