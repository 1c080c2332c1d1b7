// Which steps of anti-entropy go to the catalog as one command. An agent that has returned
// registers all it has: apart, each service would take its way through the log by itself. Pure.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "actors/agent/registry/catalog_diff.hpp"

namespace troupe::actors {

// Places in a list of steps.
using step_group = std::vector<std::size_t>;

// Registrations that one token asks for stand together, up to what one command should hold.
std::deque<step_group> join_steps(const std::vector<sync_step>& steps);

messages::Command command_of(const std::vector<sync_step>& steps, const step_group& group);

}  // namespace troupe::actors
