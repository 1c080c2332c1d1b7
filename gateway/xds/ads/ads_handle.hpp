// The ADS actor, as its parts see it to send requests.
#pragma once

#include "actors/runtime/io_actor.hpp"
#include "gateway/xds/ads/ads_actor.hpp"
#include "messages/mesh/xds_status.pb.h"

namespace troupe::gateway::xds {

using ads_handle =
    caf::typed_actor<caf::replies_to<messages::XdsStatusQuery>::with<messages::XdsStatus>>;
using ads_base = actors::io_actor<ads_handle>;

}  // namespace troupe::gateway::xds
