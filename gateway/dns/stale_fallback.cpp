#include "gateway/dns/stale_fallback.hpp"

#include "messages/error_reason.hpp"

namespace troupe::gateway::dns {

stale_fallback::admission stale_fallback::begin(std::string_view key, const std::string& token,
                                                const dns_settings& settings,
                                                bool is_out_of_touch) {
  const std::lock_guard lock(mutex_);
  const bool is_authorized = authorize(token, settings);
  const bool expects_failure = (is_failing_ && is_out_of_touch) || results_.is_failing(key);
  return {is_authorized ? epoch_ : 0, expects_failure ? messages::limits::dns_stale_after_in_outage
                                                      : messages::limits::dns_stale_after};
}

bool stale_fallback::record(std::string_view key, std::uint64_t epoch, lookup_result result) {
  const std::lock_guard lock(mutex_);
  is_failing_ = false;
  if (epoch == epoch_) {
    const bool is_latest = results_.record(key, std::move(result));
    apply_budget();
    return is_latest;
  }
  // It cannot be kept, and may have shown a removal.
  if (epoch == 0 && results_.size() > 0)
    reset();
  return true;
}

void stale_fallback::record_absence(std::string_view key, std::uint64_t epoch,
                                    last_results::miss absent) {
  const std::lock_guard lock(mutex_);
  if (epoch == epoch_)
    results_.record_absence(key, std::move(absent));
}

void stale_fallback::record_failure(std::string_view key, const messages::failure& why,
                                    time_point now) {
  const std::lock_guard lock(mutex_);
  is_failing_ = actors::means_outage(why);
  results_.record_failure(key, why, now);
}

std::shared_ptr<const findings> stale_fallback::find(std::string_view key,
                                                     const dns_settings& settings, time_point now) {
  const auto token = settings.token();
  const std::lock_guard lock(mutex_);
  if (!authorize(token, settings))
    return nullptr;
  auto rows = results_.find(key, settings.max_stale, now);
  return rows ? std::make_shared<const findings>(*std::move(rows)) : nullptr;
}

void stale_fallback::review(const dns_settings& settings, std::uint64_t cluster_id) {
  const auto token = settings.token();
  const std::lock_guard lock(mutex_);
  if (const auto former = std::exchange(cluster_id_, cluster_id);
      former != 0 && former != cluster_id)
    reset();
  authorize(token, settings);
  apply_budget();
}

void stale_fallback::apply_budget() {
  results_.set_bytes_max(account_.bytes_max());
  account_.set(results_.bytes());
}

bool stale_fallback::authorize(const std::string& token, const dns_settings& settings) {
  if (!settings.allow_stale || token != caller_.token() || settings.only_passing != only_passing_) {
    caller_.set_token(token);
    only_passing_ = settings.only_passing;
    reset();
  }
  const auto who = access_->find(caller_);
  if (!who) {
    if (who.error().reason != messages::error_reason::acl_unavailable)
      reset();
    return false;
  }
  // Under down_policy = "allow" they are unknown, and the last known ones stand.
  if (const auto& rights = (*who)->rights; !rights.empty() && rights != rights_) {
    rights_ = rights;
    reset();
  }
  return settings.allow_stale;
}

void stale_fallback::reset() {
  results_.clear();
  ++epoch_;
}

}  // namespace troupe::gateway::dns
