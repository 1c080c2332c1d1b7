// Lets a server whose state lags have a current server check the tokens of its own API.
// Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "actors/authorization/authorize.hpp"

namespace troupe::actors {

class token_relay {
 public:
  virtual ~token_relay() = default;

  virtual bool needs_relay(const messages::RequestContext& context) = 0;
  // The current server's response, which holds until the own state has caught up with it.
  virtual void on_relayed(const std::string& secret, const messages::AclRights& rights) = 0;
};

class relayed_tokens {
 public:
  // Unset: the own state decides. Null: the token was deleted.
  std::optional<caller_ptr> find(const std::string& secret, std::uint64_t own_index) const {
    if (own_index >= index_.load())
      return std::nullopt;
    const std::lock_guard lock(mutex_);
    const auto found = by_secret_.find(secret);
    return found == by_secret_.end() ? std::nullopt : std::optional(found->second);
  }

  void store(const std::string& secret, std::uint64_t own_index, caller_ptr who,
             std::uint64_t their_index) {
    const std::lock_guard lock(mutex_);
    if (own_index >= index_.exchange(their_index))
      by_secret_.clear();
    by_secret_[secret] = std::move(who);
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, caller_ptr> by_secret_;
  std::atomic<std::uint64_t> index_{0};
};

}  // namespace troupe::actors
