#include "actors/mesh/mesh_proxy/audit_reporter.hpp"

#include <algorithm>

#include "actors/runtime/backoff.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::chrono::milliseconds audit_batch_delay{100};
constexpr std::chrono::seconds audit_scan_interval{30};
constexpr std::chrono::milliseconds audit_retry_min{500};
constexpr std::chrono::milliseconds audit_retry_max{30'000};

}  // namespace

audit_reporter::audit_reporter(event_loop& loop, std::string destination,
                               decltype(sidecar_options::report) send,
                               std::function<void()> observe_open)
    : destination_(std::move(destination)),
      send_(std::move(send)),
      observe_open_(std::move(observe_open)),
      timer_(loop, [this] { report(); }) {
  timer_.start(audit_batch_delay);
}

void audit_reporter::observe(const service_identity& source, bool is_allowed) {
  if (core_.observe(source.service, source.datacenter, is_allowed, source.peer) &&
      std::exchange(is_idle_, false))
    timer_.start(audit_batch_delay);
}

void audit_reporter::report() {
  is_idle_ = false;
  observe_open_();
  const auto due = core_.take_due(destination_, steady_now());
  if (due.connections().empty()) {
    is_idle_ = true;
    timer_.start(audit_scan_interval);
    return;
  }
  send_(due, [weak = weak_from_this(), due](bool succeeded) {
    if (const auto self = weak.lock())
      self->on_reported(due, succeeded);
  });
}

void audit_reporter::on_reported(const messages::ConnectionsObserved& sent, bool succeeded) {
  if (succeeded) {
    retry_pause_ = {};
    timer_.start(audit_batch_delay);
    return;
  }
  core_.on_failure(sent);
  retry_pause_ = std::chrono::floor<decltype(retry_pause_)>(
      backoff{audit_retry_min, audit_retry_max}.next(retry_pause_));
  timer_.start(retry_pause_);
}

}  // namespace troupe::actors::mesh_proxy
