// The problem monitor of an agent.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/problems/problems.pb.h"

namespace troupe::actors {

using problem_monitor_actor =
    caf::typed_actor<caf::replies_to<m::LocalProblemsQuery>::with<m::ProblemList>,
                     caf::replies_to<m::ProblemsQuery>::with<m::ProblemList>,
                     caf::replies_to<m::AgentProblemReport>::with<m::Problems>>;

template <>
struct handler<answerer::problem_monitor> : std::type_identity<problem_monitor_actor> {};

}  // namespace troupe::actors
