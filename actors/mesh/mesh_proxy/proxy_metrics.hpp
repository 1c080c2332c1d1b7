// The metrics of one sidecar, in the process's registry.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::mesh_proxy {

enum class direction : std::uint8_t { inbound, upstream, gateway };

std::string_view name_of(direction way);
// What its connections are grouped by: "source", "upstream" or "route".
std::string_view peer_label_of(direction way);

// Of one source, upstream or route.
struct peer_metrics {
  counter_metric& connections;
  gauge_metric& active;
  counter_metric& received_bytes;  // from the other proxy, as plaintext
  counter_metric& sent_bytes;
};

class proxy_metrics {
 public:
  proxy_metrics(const std::string& proxy, const std::string& service);

  peer_metrics of_peer(direction way, const std::string& peer) const;
  void count_denial(const std::string& source) const;
  // `peer` is empty if it is not known yet.
  void count_failure(direction way, const std::string& peer, std::string_view cause) const;
  void count_failed_attempt(direction way, const std::string& peer) const;
  void count_handshake(direction way, bool is_resumed);
  void count_dropped_log_line() const;

  void set_certificate_expiry(std::int64_t unix_s) const;
  void set_config_state(bool is_current, std::chrono::duration<double> age) const;
  // The sidecar ends: its gauges must not trigger alerts.
  void retire() const;

 private:
  metric_name name(std::string_view path, const metric_labels& more = {}) const;
  gauge_metric& certificate_expiry() const;
  gauge_metric& config_current() const;
  gauge_metric& config_age() const;

  metric_labels labels_;
  counter_metric* handshakes_[2][2] = {};
};

}  // namespace troupe::actors::mesh_proxy
