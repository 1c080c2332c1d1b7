// Gathers the inputs of upgrade_status() anew for each request, on the autopilot actor.
#pragma once

#include "actors/cluster/interface.hpp"
#include "actors/runtime/actor_base.hpp"

namespace troupe::actors::autopilot {

caf::result<m::UpgradeStatus> survey_versions(actor_of<autopilot_actor>* owner);

}  // namespace troupe::actors::autopilot
