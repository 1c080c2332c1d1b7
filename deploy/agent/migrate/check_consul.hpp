// `migrate check`: has Consul's own program try what the way back would give it.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/migrate/export/exporter.hpp"

namespace troupe::agent::migrate {

// `paths` is a configuration, and may be empty.
void check_with_consul(const std::string& binary, const exported_state& state,
                       const std::vector<std::string>& paths, findings& found);

}  // namespace troupe::agent::migrate
