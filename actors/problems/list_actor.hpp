// A server's problem list: the monitor's findings and the failing checks, for each caller and for
// the metric. It has its own thread, because it reads the state.
#pragma once

#include "actors/problems/monitor_actor.hpp"

namespace troupe::actors::problems {

// What cannot be checked without a leader.
inline constexpr auto leader_sources = "health, agents, replication and peerings";

// For a server.
m::Problem no_leader(const node_context& node, const monitor_settings& settings);
m::Problem hidden_problems();
// Null reads everything.
may_read read_access_of(caller_ptr who);

using problem_list_actor =
    caf::typed_actor<caf::reacts_to<m::Problems>, caf::reacts_to<caf::update_atom>,
                     caf::replies_to<m::ProblemsQuery>::with<m::ProblemList>>;

problem_list_actor spawn_problem_list(const node_context& node, monitor_settings settings);

}  // namespace troupe::actors::problems
