// The process that runs an agent's hosted sidecars, and outlives the agent.
#pragma once

#include "actors/mesh/mesh_proxy/host/host_directory.hpp"

namespace troupe::actors::mesh_proxy {

// Takes over the process's log. Returns on SIGTERM or SIGINT, or when no agent is to be expected.
void run_sidecar_host(const host_directory& directory, storage::owned_descriptor agent);

}  // namespace troupe::actors::mesh_proxy
