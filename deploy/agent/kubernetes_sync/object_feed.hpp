// Lists one kind of Kubernetes object page by page, and then watches it. It repeats a request that
// fails, and lists again only after 410. Only an exec plugin makes it block.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include <boost/json.hpp>

#include "deploy/agent/kubernetes_sync/access_cache.hpp"

namespace troupe::agent::kubernetes_sync {

struct feed_options {
  std::string source_namespace;  // empty: all
  // Short, so that a silent API server is in the problem list within a minute.
  std::chrono::nanoseconds watch_timeout = std::chrono::seconds{10};
};

// Then a replica gives up its lock, because another may fare better.
inline constexpr std::chrono::seconds lasting_failure{15};

struct object_kind {
  const char* api_path;
  const char* name;
};

inline constexpr object_kind service_kind{"/api/v1", "Service"};
inline constexpr object_kind slice_kind{"/apis/discovery.k8s.io/v1", "EndpointSlice"};

class object_feed {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  // `key` is object_key(). Null: the object is deleted.
  using handler = std::function<void(const std::string& key, const boost::json::object* object)>;

  object_feed(feed_options options, access_cache& credentials, object_kind kind, handler on_object);
  object_feed(const object_feed&) = delete;
  object_feed& operator=(const object_feed&) = delete;

  // Call it when descriptor() is readable, and at retry_at(). Only a lasting failure is returned.
  messages::result<void> advance();
  int descriptor() const { return is_requesting_ ? transfer_->descriptor() : -1; }
  time_point retry_at() const { return is_requesting_ ? time_point::max() : retry_at_; }

  bool has_read_page() const { return pages_ > 0; }
  // The handler has seen all objects as of some time.
  bool is_listed() const { return !version_.empty(); }
  // Why that time is not now. Empty: it is.
  std::string problem() const;

 private:
  messages::result<void> start_request();
  actors::http_client::request next_request() const;
  messages::result<void> connect(actors::http_client::request request);
  messages::result<void> receive(int status, std::string_view chunk);
  messages::result<void> finish_request(
      const messages::result<actors::http_client::response>& response);
  messages::result<void> finish_watch();
  messages::result<void> schedule_retry(const messages::failure& why);
  messages::result<void> read_page();
  messages::result<void> read_event(std::string_view line);
  void report_object(const boost::json::object& object, bool is_deleted);
  std::string describe(const messages::failure& why) const;

  feed_options options_;
  access_cache* credentials_;
  std::string kind_;
  std::string path_;
  handler on_object_;
  std::string cursor_;   // of the next page
  std::string version_;  // where the watch continues
  std::size_t pages_ = 0;
  std::set<std::string> keys_;
  std::set<std::string> unlisted_keys_;  // known before this list, and not in its pages so far

  std::string failure_;  // empty: there has been progress since the last
  time_point failing_since_;
  int retries_ = 0;  // since a watch last worked
  time_point retry_at_;

  // The current request.
  bool is_requesting_ = false;
  time_point started_;
  std::chrono::seconds retry_after_{0};
  std::string unread_;
  messages::result<void> received_;
  access_cache::access_ptr access_;
  std::unique_ptr<actors::http_client::transfer> transfer_;  // keeps its connection
};

}  // namespace troupe::agent::kubernetes_sync
