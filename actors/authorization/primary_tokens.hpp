// Tokens that a server of a secondary datacenter has resolved at the primary. The routers keep them
// current, and the token resolver reads them. Thread-safe, bounded, and in memory only.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

#include "actors/runtime/change_listeners.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/limits.hpp"

namespace troupe::actors {

// Subscribers are notified when a token changes or is removed.
class primary_tokens : public change_listeners {
 public:
  // Identifies the one watcher that may update an entry. 0: none.
  using lease = std::uint64_t;

  explicit primary_tokens(std::size_t capacity = messages::limits::acl_primary_tokens_max)
      : capacity_(capacity) {}

  // The token with its policies and roles. Null: not resolved.
  std::shared_ptr<const messages::AclTokens> find(const std::string& secret) const;
  std::size_t size() const;

  // Returns 0, and changes nothing, if the secret has an entry already.
  lease add(const std::string& secret, messages::AclTokens token);
  // False once the entry has been evicted or removed.
  bool holds(lease held) const;
  void update(lease held, messages::AclTokens token);
  void remove(lease held);

  // By the latest attempt to resolve a token. While it is not, an unknown token may be valid.
  bool is_primary_reachable() const { return is_primary_reachable_; }
  void set_primary_reachable(bool reachable) { is_primary_reachable_ = reachable; }
  // Likewise: its servers form another cluster than the one that this datacenter follows.
  bool is_primary_rebuilt() const { return is_primary_rebuilt_; }
  void set_primary_rebuilt(bool rebuilt) { is_primary_rebuilt_ = rebuilt; }

 private:
  std::size_t capacity_;
  mutable std::mutex mutex_;
  std::unordered_map<std::string, std::shared_ptr<const messages::AclTokens>> by_secret_;
  std::map<lease, std::string> secrets_;  // oldest first
  lease last_ = 0;
  std::atomic<bool> is_primary_reachable_{true};
  std::atomic<bool> is_primary_rebuilt_{false};
};

}  // namespace troupe::actors
