// Loads `acl.tokens.*` into the agent's token store, at the start and on a reload.
#pragma once

#include "actors/authorization/agent_tokens.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// With acl.enable_token_persistence, tokens in the data directory override configured ones.
messages::result<void> load_tokens(actors::agent_tokens& tokens, const agent_config& config);
void reload_tokens(actors::agent_tokens& tokens, const agent_config& config);

}  // namespace troupe::agent
