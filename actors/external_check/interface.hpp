// The leader's coordinator of external checks.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/cluster/raft.pb.h"
#include "messages/external_check/external_check.pb.h"

namespace troupe::actors {

using check_coordinator_actor =
    caf::typed_actor<caf::replies_to<m::CheckerReport>::with<m::CheckerOrders>,
                     caf::replies_to<m::ExternalChecksQuery>::with<m::ExternalChecksStatus>,
                     caf::reacts_to<m::ChangeSet>>;

template <>
struct handler<answerer::check_coordinator> : std::type_identity<check_coordinator_actor> {};

}  // namespace troupe::actors
