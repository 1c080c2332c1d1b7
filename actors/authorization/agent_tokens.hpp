// The tokens that an agent has been given for its own use. Thread-safe: an operator changes them
// while it runs.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/runtime/change_listeners.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

enum class agent_token : std::uint8_t {
  default_,  // for who shows none
  agent,
  agent_recovery,  // works while no server can be asked
  replication,
  dns,
  config_file_service_registration
};
inline constexpr std::size_t agent_token_count = 6;

// Also by the names that older versions had. Unset: there is none of that name.
std::optional<agent_token> find_agent_token(std::string_view name);

std::string_view name_of(agent_token which);

// Subscribers are notified of each change, under the lock that get() takes.
class agent_tokens : public change_listeners {
 public:
  using all_secrets = std::array<std::string, agent_token_count>;

  std::string get(agent_token which) const;
  // From the API. May wait for the disk. Fails as `keep` does; then nothing has changed.
  messages::result<void> set(agent_token which, std::string secret);
  // From the configuration, at the start and on a reload: applies those that changed since the last
  // call. Returns the ones that a persisted token overrides. They apply even if `keep` fails.
  messages::result<std::vector<agent_token>> configure(const all_secrets& configured);

  // Stands in for an unset DNS token. Empty: there is none.
  void set_shared_dns(std::string secret);
  // Called with all tokens that were set by the API before a change counts.
  void keep_by(std::function<messages::result<void>(const all_secrets&)> keep) {
    keep_ = std::move(keep);
  }

 private:
  void use(std::size_t slot, std::string secret);

  std::mutex change_guard_;   // held while a change waits for the disk
  mutable std::mutex guard_;  // of secrets_
  all_secrets secrets_;
  std::string shared_dns_;
  all_secrets configured_;
  all_secrets from_api_;
  // Every request reads tokens that are usually unset; this spares it the lock.
  std::array<std::atomic<bool>, agent_token_count> is_set_{};
  std::function<messages::result<void>(const all_secrets&)> keep_;
};

}  // namespace troupe::actors
