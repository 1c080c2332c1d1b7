#include "deploy/agent/kubernetes_sync/sync_status.hpp"

#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include "actors/mesh/mesh_proxy/status_server.hpp"
#include "actors/runtime/joined_thread.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::agent::kubernetes_sync {

namespace {

// Longer than a turn of the loop in which the exec plugin and all requests time out.
constexpr std::chrono::minutes loop_stall_timeout{2};

sync_metrics register_metrics(actors::metrics_registry& all) {
  return {all.gauge({"sync.kubernetes.active", {}}, "Whether this replica holds the lock."),
          all.gauge({"sync.kubernetes.last_success_seconds", {}},
                    "When this replica last recorded a successful sync; 0 before its first."),
          all.counter({"sync.kubernetes.changes", {}}, "Instances written or removed."),
          all.counter({"sync.kubernetes.refusals", {}},
                      "Writes of a Service that the catalog refused, as for a denied name."),
          all.counter({"sync.kubernetes.api_failures", {}},
                      "Failed requests to the Kubernetes API server."),
          all.counter({"sync.kubernetes.catalog_failures", {}}, "Failed requests to troupe.")};
}

}  // namespace

const sync_metrics& metrics() {
  static const auto registered = register_metrics(actors::process_metrics());
  return registered;
}

class sync_status::server {
 public:
  server(const sync_status& status, const actors::mesh_proxy::socket_address& address)
      : listener_(
            context_, address, "sync", [&status] { return status.readiness_problem(); },
            [&status] { return status.liveness_problem(); }) {}
  ~server() { context_.stop(); }
  server(const server&) = delete;
  server& operator=(const server&) = delete;

 private:
  boost::asio::io_context context_{1};
  actors::mesh_proxy::status_server listener_;
  actors::joined_thread thread_{[this] {
    const auto keeps_running = boost::asio::make_work_guard(context_);
    context_.run();
  }};
};

sync_status::sync_status() {
  report("starting");
  metrics();  // the first scrape has all series
}

sync_status::~sync_status() = default;

void sync_status::serve(const actors::mesh_proxy::socket_address& address) {
  server_ = std::make_unique<server>(*this, address);
}

void sync_status::report(std::string problem) {
  last_report_.store(
      std::make_shared<loop_report>(loop_report{std::move(problem), actors::steady_now()}));
}

std::string sync_status::readiness_problem() const {
  if (auto stalled = liveness_problem(); !stalled.empty())
    return stalled;
  return last_report_.load()->problem;
}

std::string sync_status::liveness_problem() const {
  return actors::steady_now() - last_report_.load()->time < loop_stall_timeout
             ? ""
             : "the sync's loop is stuck";
}

}  // namespace troupe::agent::kubernetes_sync
