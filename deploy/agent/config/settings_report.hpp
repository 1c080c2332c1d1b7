// `troupe validate -show-settings`, from which deploy/reference/settings.py writes the reference.
#pragma once

#include <string>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// A JSON object with a member for each setting: its type, the value in effect, whether a reload
// applies it, whether it has an effect, and its documentation. Secrets are "hidden". The value is
// null where there is none of the setting's own, as for a deprecated name.
std::string settings_report(const agent_config& config);

}  // namespace troupe::agent
