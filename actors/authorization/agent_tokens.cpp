#include "actors/authorization/agent_tokens.hpp"

#include <algorithm>

namespace troupe::actors {

namespace {

struct known_name {
  std::string_view name;
  agent_token which;
};

// The first name of each is the one that it is shown by.
constexpr known_name names[] = {
    {"default", agent_token::default_},
    {"agent", agent_token::agent},
    {"agent_recovery", agent_token::agent_recovery},
    {"replication", agent_token::replication},
    {"dns", agent_token::dns},
    {"config_file_service_registration", agent_token::config_file_service_registration},
    {"recovery", agent_token::agent_recovery},
    {"agent_master", agent_token::agent_recovery},
    {"acl_token", agent_token::default_},
    {"acl_agent_token", agent_token::agent},
    {"acl_agent_master_token", agent_token::agent_recovery},
    {"acl_replication_token", agent_token::replication}};

}  // namespace

std::optional<agent_token> find_agent_token(std::string_view name) {
  const auto* found = std::find_if(std::begin(names), std::end(names),
                                   [&](const auto& each) { return each.name == name; });
  return found == std::end(names) ? std::nullopt : std::optional(found->which);
}

std::string_view name_of(agent_token which) {
  return names[static_cast<std::size_t>(which)].name;
}

std::string agent_tokens::get(agent_token which) const {
  const auto slot = static_cast<std::size_t>(which);
  if (!is_set_[slot] && which != agent_token::dns)
    return {};
  const std::lock_guard lock(guard_);
  return which == agent_token::dns && secrets_[slot].empty() ? shared_dns_ : secrets_[slot];
}

void agent_tokens::set_shared_dns(std::string secret) {
  const std::lock_guard lock(guard_);
  shared_dns_ = std::move(secret);
}

messages::result<void> agent_tokens::set(agent_token which, std::string secret) {
  const auto slot = static_cast<std::size_t>(which);
  const std::lock_guard lock(change_guard_);
  auto next = from_api_;
  next[slot] = secret;
  if (auto kept = keep_ ? keep_(next) : messages::result<void>(); !kept)
    return kept;
  from_api_ = std::move(next);
  use(slot, std::move(secret));
  return {};
}

messages::result<std::vector<agent_token>> agent_tokens::configure(const all_secrets& configured) {
  const std::lock_guard lock(change_guard_);
  const auto persisted = from_api_;
  std::vector<agent_token> overridden;
  for (std::size_t slot = 0; slot < agent_token_count; ++slot) {
    const auto before = std::exchange(configured_[slot], configured[slot]);
    if (before == configured[slot])
      continue;
    // Releases up to 0.10.0 persisted configured tokens too; such a copy overrides nothing.
    if (keep_ && !persisted[slot].empty() && persisted[slot] != before) {
      overridden.push_back(static_cast<agent_token>(slot));
      continue;
    }
    from_api_[slot].clear();
    use(slot, configured[slot]);
  }
  if (keep_ && from_api_ != persisted) {
    if (auto kept = keep_(from_api_); !kept)
      return kept.error();
  }
  return overridden;
}

void agent_tokens::use(std::size_t slot, std::string secret) {
  const std::lock_guard lock(guard_);
  if (secrets_[slot] == secret)
    return;
  is_set_[slot] = !secret.empty();
  secrets_[slot] = std::move(secret);
  notify_changed();
}

}  // namespace troupe::actors
