// The address and credentials of the API server, which all requests share.
#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include "deploy/agent/cloud_join/kubeconfig.hpp"

namespace troupe::agent::kubernetes_sync {

class access_cache {
 public:
  using access_ptr = std::shared_ptr<const cloud_join::cluster_access>;

  // `source` is as for provider=k8s.
  access_cache(cloud_join::cloud_entry source, cancel_check is_canceled)
      : source_(std::move(source)), is_canceled_(std::move(is_canceled)) {}

  // Blocks while an exec plugin runs. An error has no secret.
  messages::result<access_ptr> get();
  // `status` is that of the response, or 0 without one.
  void on_failure(const access_ptr& used, int status);

 private:
  bool has_expired() const;

  cloud_join::cloud_entry source_;
  cancel_check is_canceled_;
  access_ptr cached_;
  std::chrono::steady_clock::time_point loaded_at_;
};

}  // namespace troupe::agent::kubernetes_sync
