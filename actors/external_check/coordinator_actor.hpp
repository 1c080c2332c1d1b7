// On the leader: takes the checkers' reports, and writes their results to the catalog.
#pragma once

#include "actors/external_check/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::external {

check_coordinator_actor start_coordinator(const node_context& node);

}  // namespace troupe::actors::external
