#include "actors/authorization/primary_tokens.hpp"

#include <utility>

#include "messages/limit_reached.hpp"

namespace troupe::actors {

std::shared_ptr<const messages::AclTokens> primary_tokens::find(const std::string& secret) const {
  const std::lock_guard lock(mutex_);
  const auto found = by_secret_.find(secret);
  return found == by_secret_.end() ? nullptr : found->second;
}

std::size_t primary_tokens::size() const {
  const std::lock_guard lock(mutex_);
  return secrets_.size();
}

primary_tokens::lease primary_tokens::add(const std::string& secret, messages::AclTokens token) {
  token.clear_meta();
  std::unique_lock lock(mutex_);
  if (!by_secret_.emplace(secret, std::make_shared<messages::AclTokens>(std::move(token))).second)
    return 0;
  const auto added = ++last_;
  secrets_.emplace(added, secret);
  if (secrets_.size() > capacity_) {
    messages::limit_reached<"acl_primary_tokens_max">();
    by_secret_.erase(secrets_.extract(secrets_.begin()).mapped());
    lock.unlock();
    notify_changed();
  }
  return added;
}

bool primary_tokens::holds(lease held) const {
  const std::lock_guard lock(mutex_);
  return secrets_.contains(held);
}

void primary_tokens::update(lease held, messages::AclTokens token) {
  token.clear_meta();
  std::unique_lock lock(mutex_);
  const auto secret = secrets_.find(held);
  if (secret == secrets_.end())
    return;
  auto& stored = by_secret_.at(secret->second);
  if (stored->SerializeAsString() == token.SerializeAsString())
    return;
  stored = std::make_shared<messages::AclTokens>(std::move(token));
  lock.unlock();
  notify_changed();
}

void primary_tokens::remove(lease held) {
  std::unique_lock lock(mutex_);
  const auto secret = secrets_.extract(held);
  if (!secret)
    return;
  by_secret_.erase(secret.mapped());
  lock.unlock();
  notify_changed();
}

}  // namespace troupe::actors
