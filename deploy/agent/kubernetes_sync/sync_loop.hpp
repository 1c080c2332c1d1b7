// Connects the feeds, the core and the catalog, on one thread.
#pragma once

#include <chrono>

#include "deploy/agent/kubernetes_sync/catalog_node.hpp"
#include "deploy/agent/kubernetes_sync/object_feed.hpp"

namespace troupe::agent::kubernetes_sync {

struct sync_options {
  feed_options feed;
  service_selection selection;
  std::chrono::nanoseconds repair_interval = std::chrono::minutes{1};
  int stop_descriptor = -1;  // readable once feed.is_canceled()
};

// Retries every failure until it is canceled.
void run_sync_loop(const sync_options& options, catalog_node& node);

}  // namespace troupe::agent::kubernetes_sync
