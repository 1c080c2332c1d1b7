#include "actors/authorization/policy_cache.hpp"

namespace troupe::actors {

policy_cache::parsed_ptr policy_cache::parse(const std::string& name, const std::string& text) {
  const bool is_kept = text.size() >= kept_bytes_min;
  if (is_kept) {
    const std::lock_guard lock(mutex_);
    if (const auto found = by_text_.find(text);
        found != by_text_.end() && found->second->policy == name)
      return found->second;
  }
  auto parsed = std::make_shared<const messages::acl::policy_rules>(
      messages::acl::policy_rules{name, messages::acl::parse_stored_rules(text).rules});
  if (!is_kept)
    return parsed;
  const std::lock_guard lock(mutex_);
  if (text_bytes_ + text.size() > text_bytes_max_) {
    by_text_.clear();
    text_bytes_ = 0;
  }
  if (by_text_.insert_or_assign(text, parsed).second)
    text_bytes_ += text.size();
  return parsed;
}

}  // namespace troupe::actors
