#include "actors/cluster/snapshots/aws_credential_cache.hpp"

namespace troupe::actors::snapshots {

using messages::result;

result<s3_credentials> credential_cache::get(const http_client::transport& over,
                                             std::int64_t unix_now_s) {
  if (cached_ && unix_now_s < cached_->expires_unix_s - renew_before_s)
    return cached_->keys;
  auto fresh = fetch(over, unix_now_s);
  if (fresh)
    cached_ = std::move(*fresh);
  else if (!cached_ || unix_now_s >= cached_->expires_unix_s)
    return fresh.error();
  return cached_->keys;
}

result<fetched_credentials> credential_cache::fetch(const http_client::transport& over,
                                                    std::int64_t unix_now_s) {
  if (!sources_)
    return sources_.error();
  std::string why_absent;
  for (const auto& source : *sources_) {
    const auto found = fetch_credentials(source, over, is_source_chosen_);
    if (!found)
      return found.error();
    if (!found->keys.key_id.empty()) {
      is_source_chosen_ = true;
      *sources_ = std::vector{source};
      return *found;
    }
    why_absent = found->why_absent;
  }
  // Cached, too: outside EC2 each search waits for a timeout.
  constexpr std::int64_t search_again_s = 60;
  return fetched_credentials{{}, unix_now_s + renew_before_s + search_again_s, why_absent};
}

std::string credential_cache::absence_note() const {
  return cached_ && !cached_->why_absent.empty() ? " (" + cached_->why_absent + ")" : "";
}

}  // namespace troupe::actors::snapshots
