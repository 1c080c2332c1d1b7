#include "deploy/agent/node/configured_tokens.hpp"

#include <filesystem>

#include "actors/acl/kept_tokens.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::agent {

namespace {

// In the order of agent_token.
actors::agent_tokens::all_secrets configured_secrets(const acl_block& acl) {
  const auto& own = acl.tokens;
  return {own.default_,    own.agent, own.agent_recovery,
          own.replication, own.dns,   own.config_file_service_registration};
}

void warn_token_overridden(actors::agent_token which) {
  actors::log::warn("agent: acl.tokens.{} is ignored: the token in acl-tokens.json overrides it",
                    name_of(which));
}

}  // namespace

messages::result<void> load_tokens(actors::agent_tokens& tokens, const agent_config& config) {
  reload_tokens(tokens, config);
  if (!config.acl.enable_token_persistence || config.data_dir.empty())
    return {};
  const auto file = std::filesystem::path(config.data_dir) / "acl-tokens.json";
  if (auto kept = actors::tokens::keep_tokens(tokens, file); !kept)
    return kept;
  const auto configured = configured_secrets(config.acl);
  for (std::size_t slot = 0; slot < configured.size(); ++slot) {
    const auto which = static_cast<actors::agent_token>(slot);
    if (!configured[slot].empty() && configured[slot] != tokens.get(which))
      warn_token_overridden(which);
  }
  return {};
}

void reload_tokens(actors::agent_tokens& tokens, const agent_config& config) {
  const auto overridden = tokens.configure(configured_secrets(config.acl));
  if (!overridden)
    return actors::log::error("agent: failed to remove a replaced token from acl-tokens.json: {}",
                              overridden.error().detail);
  for (const auto which : *overridden)
    warn_token_overridden(which);
}

}  // namespace troupe::agent
