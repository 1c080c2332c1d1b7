// What the sync's loop reports to its probes and metrics, and the thread that serves them.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "actors/mesh/mesh_proxy/socket_address.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::agent::kubernetes_sync {

struct sync_metrics {
  actors::gauge_metric& active;
  actors::gauge_metric& last_success;
  actors::counter_metric& changes;
  actors::counter_metric& refusals;
  actors::counter_metric& api_failures;
  actors::counter_metric& catalog_failures;
};
const sync_metrics& metrics();

class sync_status {
 public:
  sync_status();
  ~sync_status();
  sync_status(const sync_status&) = delete;
  sync_status& operator=(const sync_status&) = delete;

  // On a thread of its own, because the loop blocks in requests to the catalog.
  void serve(const actors::mesh_proxy::socket_address& address);
  // Each call also shows that the loop makes progress. An empty `problem`: the replica is ready.
  void report(std::string problem);

 private:
  class server;
  struct loop_report {
    std::string problem;
    std::chrono::steady_clock::time_point time;
  };

  std::string readiness_problem() const;
  std::string liveness_problem() const;

  actors::latest<loop_report> last_report_;
  std::unique_ptr<server> server_;
};

}  // namespace troupe::agent::kubernetes_sync
