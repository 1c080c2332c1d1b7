// An agent's own tokens in its data directory, where only its user reads them: acl-tokens.json, as
// Consul has it.
#pragma once

#include <filesystem>

#include "actors/authorization/agent_tokens.hpp"

namespace troupe::actors::tokens {

// What the file holds goes before what was set so far; from then on each change is written there.
messages::result<void> keep_tokens(agent_tokens& all, const std::filesystem::path& file);

}  // namespace troupe::actors::tokens
