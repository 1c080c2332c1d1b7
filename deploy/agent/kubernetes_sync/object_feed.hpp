// Lists one kind of Kubernetes object page by page, and then watches it. Only a credential plugin
// makes it block.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <boost/json.hpp>

#include "deploy/agent/cloud_join/kubeconfig.hpp"

namespace troupe::agent::kubernetes_sync {

struct feed_options {
  cloud_join::cloud_entry credentials;  // as for provider=k8s
  std::string source_namespace;         // empty: all
  std::chrono::nanoseconds watch_timeout = std::chrono::minutes{1};
  cancel_check is_canceled;
};

class object_feed {
 public:
  using handler = std::function<void(const boost::json::object& object, bool is_deleted)>;
  // The failure::http_status of an expired watch or cursor.
  static constexpr int status_expired = 410;

  // `group` is a path such as /api/v1, and `kind` a name such as Service.
  object_feed(feed_options options, const std::string& group, std::string kind, handler on_object);
  object_feed(const object_feed&) = delete;
  object_feed& operator=(const object_feed&) = delete;

  // Call it first, and whenever descriptor() is readable. A failure is final: changes may be lost.
  messages::result<void> advance();
  int descriptor() const { return transfer_->descriptor(); }
  bool is_listed() const { return !version_.empty(); }

 private:
  messages::result<void> start_request();
  messages::result<void> receive(int status, std::string_view chunk);
  messages::result<void> finish_request(int status);
  messages::result<void> read_page();
  messages::result<void> read_event(std::string_view line);

  feed_options options_;
  std::string kind_;
  std::string path_;
  handler on_object_;
  std::string cursor_;   // of the next page
  std::string version_;  // where the watch continues
  std::size_t pages_ = 0;

  // The current request.
  std::string secret_;  // which an error may echo
  std::chrono::steady_clock::time_point started_;
  std::string unread_;
  messages::result<void> outcome_;
  std::unique_ptr<actors::http_client::transfer> transfer_;
};

}  // namespace troupe::agent::kubernetes_sync
