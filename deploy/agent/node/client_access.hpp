// Assembles a client agent's access control. The servers' ACL settings are stored in the data
// directory, so that a restart without servers does not fail open.
#pragma once

#include <memory>

#include "actors/acl/told_access.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "deploy/agent/node/configured_tokens.hpp"

namespace troupe::agent {

messages::result<std::shared_ptr<actors::tokens::told_access>> make_client_access(
    const agent_config& config, actors::tokens::local_rules rules);

}  // namespace troupe::agent
