// Starts a sidecar host from the program that the agent runs, even if its file has been replaced.
#pragma once

#include <string>

#include "actors/mesh/mesh_proxy/host/host_directory.hpp"

namespace troupe::actors::mesh_proxy {

// In its own session, with the connection as its standard input and no other descriptor of ours.
messages::result<host_connection> launch_host(const host_directory& directory);

// Changes with the executable, any library, and the open file limit.
std::string program_identity();

}  // namespace troupe::actors::mesh_proxy
