// Tells the handler of a watch what is new: a script on its standard input and in CONSUL_INDEX, a
// server as the body of a request and in X-Consul-Index.
#pragma once

#include <memory>

#include "actors/agent/watches/watch_core.hpp"
#include "actors/health_prober/probes/probe.hpp"
#include "actors/health_prober/probes/probe_environment.hpp"

namespace troupe::actors::watches {

// To be started once. Passing: he took it.
std::unique_ptr<probe> call_of(const messages::CheckDefinition& handler, const watch_news& news,
                               probe_environment& environment);

}  // namespace troupe::actors::watches
