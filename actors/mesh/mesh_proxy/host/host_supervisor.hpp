// Connects a supervisor_core to real processes, and passes their logs and metrics to the agent's.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/mesh/mesh_proxy/host/control_link.hpp"
#include "actors/mesh/mesh_proxy/host/forwarded_metrics.hpp"
#include "actors/mesh/mesh_proxy/host/host_directory.hpp"
#include "actors/mesh/mesh_proxy/host/supervisor_core.hpp"
#include "actors/mesh/mesh_proxy/sidecar.hpp"

namespace troupe::actors::mesh_proxy {

// Adopts the running hosts. Destroying it leaves them running.
class host_supervisor {
 public:
  struct events {
    // `done` must not be called after the supervisor is destroyed.
    std::function<void(host_frame& frame, report_done done)> on_report;
    std::function<void(const std::string& id)> on_problem;
    std::function<bool()> may_launch;
  };

  host_supervisor(boost::asio::io_context& context, host_directory directory, supervisor_core& core,
                  events handlers);

  // After each change of the core.
  void carry_out();
  void tick();
  bool empty() const { return adoption_ && processes_.empty() && unreaped_.empty(); }
  // A failure is retried at each tick.
  const messages::result<void>& adoption() const { return adoption_; }

 private:
  using host_id = supervisor_core::host_id;
  struct process {
    host_connection connection;
    std::shared_ptr<control_link> link;
  };

  void adopt();
  void log_standard_error() const;
  void launch();
  void connect(host_connection connection, bool is_launched);
  void on_frame(host_id from, host_frame& frame, owned_descriptor listener);
  void send(host_id to, const host_frame& frame, owned_descriptor listener = owned_descriptor(-1));
  void forget(host_id ended, const std::string& fault);

  boost::asio::io_context& context_;
  host_directory directory_;
  supervisor_core& core_;
  events handlers_;
  messages::result<void> adoption_;
  metrics_importer metrics_{process_metrics()};
  std::map<host_id, process> processes_;
  std::vector<pid_t> unreaped_;
  counter_metric& failures_ = process_metrics().counter(
      {"mesh.host.failures"}, "Sidecar host processes that exited, hung or could not be started.");
  gauge_metric& running_ = process_metrics().gauge(
      {"mesh.host.processes"},
      "Sidecar host processes, including replaced ones that still have open connections.");
};

}  // namespace troupe::actors::mesh_proxy
