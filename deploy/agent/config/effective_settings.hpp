// From an agent_config back to the keys of the configuration: what is in effect, defaults included.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

using setting_value = std::variant<bool, std::int64_t, double, std::string,
                                   std::vector<std::string>, std::map<std::string, std::string>>;

// By key, such as "ports.http". Of repeated blocks, such as "replicate[].prefix", the first one.
// Definitions are listed by name. Deprecated names and keys without effect are absent.
std::map<std::string, setting_value> effective_settings(const agent_config& config);

}  // namespace troupe::agent
