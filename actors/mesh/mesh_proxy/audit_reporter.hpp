// Audit mode: sends what audit_core says is due, and retries.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "actors/mesh/mesh_proxy/audit_core.hpp"
#include "actors/mesh/mesh_proxy/event_loop.hpp"
#include "actors/mesh/mesh_proxy/identity_core.hpp"
#include "actors/mesh/mesh_proxy/sidecar.hpp"

namespace troupe::actors::mesh_proxy {

class audit_reporter : public std::enable_shared_from_this<audit_reporter> {
 public:
  // `observe_open` calls observe() for each open inbound connection.
  audit_reporter(event_loop& loop, std::string destination, decltype(sidecar_options::report) send,
                 std::function<void()> observe_open);

  void observe(const service_identity& source, bool is_allowed);

 private:
  void report();
  void on_reported(const messages::ConnectionsObserved& sent, bool succeeded);

  std::string destination_;
  decltype(sidecar_options::report) send_;
  std::function<void()> observe_open_;
  audit_core core_;
  loop_timer timer_;
  std::chrono::milliseconds retry_pause_{0};
  bool is_idle_ = false;  // no report is scheduled soon or in flight
};

}  // namespace troupe::actors::mesh_proxy
