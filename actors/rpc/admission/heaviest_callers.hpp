// The costliest callers of all admission queues of the process. Any thread.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "actors/authorization/authorize.hpp"
#include "actors/rpc/admission/admission_core.hpp"

namespace troupe::actors::admission {

inline constexpr std::size_t listed_callers = 50;

// Replaces what that queue published before.
void publish_callers(const void* queue, std::vector<caller_load> heaviest);

// The costliest first. `token` is the accessor ID here: empty without one, "unknown" if this agent
// has not resolved it.
std::vector<caller_load> heaviest_callers(const access_rules& rules);

// The secrets of the first few, for an agent that has to resolve them to name them.
std::set<std::string> heavy_tokens();

// Updates the gauges of the first few. To be called each second.
void measure_heaviest_callers(const access_rules& rules);

}  // namespace troupe::actors::admission
