#include "deploy/agent/kubernetes_sync/access_cache.hpp"

#include "actors/runtime/outside.hpp"

namespace troupe::agent::kubernetes_sync {

namespace {

constexpr std::chrono::seconds plugin_timeout{30};
// As in client-go. The kubelet replaces a token minutes before it expires.
constexpr std::chrono::minutes file_reload_interval{1};
constexpr int status_unauthorized = 401;

}  // namespace

messages::result<access_cache::access_ptr> access_cache::get() {
  if (cached_ && !has_expired())
    return cached_;
  cloud_join::api_session session(is_canceled_, plugin_timeout);
  auto found = find_cluster_access(source_, session);
  if (!found)
    return messages::failure{messages::errc::failed, session.printable(found.error().detail)};
  cached_ = std::make_shared<const cloud_join::cluster_access>(*std::move(found));
  loaded_at_ = actors::steady_now();
  return cached_;
}

bool access_cache::has_expired() const {
  if (const auto expiry = cached_->plugin_expiry_ns)
    return actors::unix_now_ns() >= *expiry;
  return actors::steady_now() - loaded_at_ >= file_reload_interval;
}

// Files are cheap to read, and a rotated token or CA may be the cause of any failure.
void access_cache::on_failure(const access_ptr& used, int status) {
  if (used && used == cached_ && (status == status_unauthorized || !used->plugin_expiry_ns))
    cached_.reset();
}

}  // namespace troupe::agent::kubernetes_sync
