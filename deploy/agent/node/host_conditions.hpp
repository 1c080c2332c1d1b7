// Resources that run out without any actor noticing in time.
#pragma once

#include <filesystem>

#include "actors/telemetry/conditions.hpp"

namespace troupe::agent {

// It may block on the disk. `data_dir`: empty if nothing is persisted.
std::vector<actors::condition> host_conditions(const std::string& node,
                                               const std::filesystem::path& data_dir,
                                               const std::filesystem::path& damaged);

}  // namespace troupe::agent
