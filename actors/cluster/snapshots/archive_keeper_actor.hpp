// The actor `archive_keeper` of a server: makes the state of now into a file, and gives that out
// piece by piece to whoever saves it, here or through other nodes.
#pragma once

#include <filesystem>

#include "actors/cluster/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::snapshots {

// The files are in `folder` for that time.
void start_archives(const node_context& node, std::filesystem::path folder);

}  // namespace troupe::actors::snapshots
