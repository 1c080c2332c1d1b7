// The peering actor of a server.
#pragma once

#include <caf/atom.hpp>

#include "actors/rpc/interface.hpp"
#include "messages/cluster/raft.pb.h"
#include "messages/peering/peering_api.pb.h"

namespace troupe::actors {

using peering_actor =
    caf::typed_actor<caf::replies_to<m::PeeringTokenRequest>::with<m::PeeringTokenIssued>,
                     caf::replies_to<m::PeeringEstablishRequest>::with<m::PeeringChanged>,
                     caf::replies_to<m::PeeringDeleteRequest>::with<m::PeeringChanged>,
                     // Adds the figures of the open connections.
                     caf::replies_to<m::PeeringList>::with<m::PeeringList>,
                     // A router, which starts after this actor.
                     caf::reacts_to<caf::actor>, caf::reacts_to<m::LeadershipChanged>,
                     caf::reacts_to<m::ChangeSet>>;

// Its key in the actor system's registry, where routers find it unless peering is disabled.
inline constexpr auto peering_actor_name = caf::atom("peering");

}  // namespace troupe::actors
