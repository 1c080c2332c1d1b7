// Connects the feeds, the core and the catalog while this replica holds the lock. Each term starts
// from new lists, so nothing is removed for what a replica knew before another one took over.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "deploy/agent/kubernetes_sync/catalog_node.hpp"
#include "deploy/agent/kubernetes_sync/object_feed.hpp"
#include "deploy/agent/kubernetes_sync/sync_status.hpp"

namespace troupe::agent::kubernetes_sync {

struct sync_options {
  feed_options feed;
  service_selection selection;
  std::chrono::nanoseconds repair_interval = std::chrono::minutes{1};
};

struct sync_context {
  const sync_options& options;
  access_cache& credentials;
  catalog_node& node;
  sync_status& status;
  int stop_descriptor;

  bool is_canceled() const { return gateway::cli::attention{{stop_descriptor}}.is_called(); }
};

class sync_term {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit sync_term(const sync_context& context);

  // Returns when it is canceled, the lock is lost, or a failure lasts.
  messages::result<void> run();
  // The API server may have asked for no request before this time.
  time_point api_retry_at() const;

 private:
  void on_service(const std::string& key, const boost::json::object* object);
  messages::result<void> drain_feeds();
  messages::result<void> advance_catalog();
  messages::result<time_point> catalog_step();
  messages::result<void> repair_if_due();
  messages::result<void> write(const write_batch& batch);
  messages::result<void> heartbeat_if_due();
  void log_initial_sync() const;
  std::string feed_problem() const;
  std::string write_problem() const;
  std::string problem() const;

  sync_context context_;
  sync_core core_;
  object_feed services_;
  object_feed slices_;
  time_point step_at_;
  time_point renew_at_;
  time_point repair_at_;
  time_point heartbeat_at_;
  std::optional<time_point> catalog_failing_since_;
  std::string catalog_failure_;
  bool is_catalog_filtered_ = false;
  // These two are about the time since the last repair began.
  bool has_instances_ = false;
  bool has_refusal_ = false;
  bool is_all_refused_ = false;  // as of the last time that nothing was left to write
  bool has_caught_up_ = false;
  bool has_selected_ = false;
  std::size_t written_ = 0;
  std::size_t removed_ = 0;
};

}  // namespace troupe::agent::kubernetes_sync
