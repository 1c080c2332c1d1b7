// The actor that holds leaf certificates.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/ca/connect.pb.h"

namespace troupe::actors {

// Certificates of services, each with its key, for whoever speaks for them on this node: made when
// first asked for, renewed long before they end.
using leaf_keeper_actor =
    caf::typed_actor<caf::replies_to<m::LeafQuery>::with<m::LeafCertificate>,
                     // From the gateway: whoever waits with this ticket is gone.
                     caf::reacts_to<m::CancelQuery>>;

static_assert(are_told_who_asks<leaf_keeper_actor>);

}  // namespace troupe::actors
