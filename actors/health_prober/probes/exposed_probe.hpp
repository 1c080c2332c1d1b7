// Probes through a proxy's exposed listener, or directly while nothing listens there: the built-in
// proxy never does, and Envoy only once it has started.
#pragma once

#include <memory>
#include <string>

#include "actors/health_prober/probes/probe.hpp"

namespace troupe::actors {

// `rerouted` is `direct`'s definition with `listener`, a host:port, as its target.
messages::result<std::unique_ptr<probe>> make_exposed_probe(
    const check_plan& direct, const messages::CheckDefinition& rerouted,
    const std::string& listener, probe_environment& environment);

}  // namespace troupe::actors
