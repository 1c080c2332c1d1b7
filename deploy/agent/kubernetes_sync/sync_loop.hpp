// Waits for the lock, and runs one sync_term after another.
#pragma once

#include <chrono>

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

// Retries every failure until it is canceled.
void run_sync_loop(const sync_context& context);

}  // namespace troupe::agent::kubernetes_sync
