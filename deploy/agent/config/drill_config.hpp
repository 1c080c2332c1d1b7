// The configuration of `agent -drill`.
#pragma once

#include "deploy/agent/config/agent_flags.hpp"

namespace troupe::agent {

// Keeps only the settings that decide how stored data is served, so that no setting, present or
// future, lets a copy reach the original, its files or its backups.
messages::Config drill_config(const messages::Config& production, const agent_flags& flags);

}  // namespace troupe::agent
