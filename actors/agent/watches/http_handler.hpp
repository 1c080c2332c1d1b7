// The HTTP request of a watch handler, with its redirects.
#pragma once

#include <memory>
#include <string>

#include "actors/health_prober/probes/probe.hpp"
#include "actors/health_prober/probes/probe_environment.hpp"
#include "actors/system/target_url.hpp"

namespace troupe::actors::watches {

// All that logs and problems show of a URL: the rest may be a secret, as with many webhooks.
std::string origin_of(const target_url& url);

// Passes on a 2xx status. The environment outlives it.
std::unique_ptr<probe> make_http_handler(messages::CheckDefinition call,
                                         probe_environment& environment);

}  // namespace troupe::actors::watches
