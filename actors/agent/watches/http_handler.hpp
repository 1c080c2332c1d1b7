// The HTTP request of a watch handler, with its redirects.
#pragma once

#include <memory>

#include "actors/health_prober/probes/probe.hpp"
#include "actors/health_prober/probes/probe_environment.hpp"

namespace troupe::actors::watches {

// Passes on a 2xx status. The environment outlives it.
std::unique_ptr<probe> make_http_handler(messages::CheckDefinition call,
                                         probe_environment& environment);

}  // namespace troupe::actors::watches
