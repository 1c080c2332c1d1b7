// The peering actor of a server.
#pragma once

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
                     caf::reacts_to<caf::actor>, caf::reacts_to<m::ChangeSet>>;

template <>
struct handler<answerer::peering> : std::type_identity<peering_actor> {};

}  // namespace troupe::actors
