// From an agent_config back to the keys of the configuration: what is in effect, defaults included.
#pragma once

#include <map>
#include <string>

#include "deploy/agent/config/agent_config.hpp"
#include "deploy/agent/config/setting_table.hpp"

namespace troupe::agent {

// By key, such as "ports.http". Of repeated blocks, such as "replicate[].prefix", the first one.
// Definitions are listed by name. Deprecated names and keys without effect are absent.
// Secrets are "hidden", and durations are text.
std::map<std::string, setting_value> effective_settings(const agent_config& config);

}  // namespace troupe::agent
