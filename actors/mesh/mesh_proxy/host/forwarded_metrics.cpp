#include "actors/mesh/mesh_proxy/host/forwarded_metrics.hpp"

#include <bit>
#include <cmath>
#include <limits>
#include <utility>

namespace troupe::actors::mesh_proxy {

void metrics_exporter::collect(const metrics_registry& from,
                               messages::SidecarFrame::Heartbeat& to) {
  const auto add = [&to](const auto& reading, double value) {
    auto* metric = to.add_metrics();
    metric->set_path(reading.name.path);
    for (const auto& [name, text] : reading.name.labels) {
      metric->add_labels(name);
      metric->add_labels(text);
    }
    metric->set_help(reading.help);
    metric->set_value(value);
    return metric;
  };
  const auto now = from.totals();
  const auto known_gauges = lists_all_ ? 0 : gauges_.size();
  const auto known_counters = lists_all_ ? 0 : counters_.size();
  lists_all_ = false;
  gauges_.resize(now.gauges.size());
  counters_.resize(now.counters.size());
  for (std::size_t at = 0; at < gauges_.size(); ++at) {
    const auto value = now.gauges[at].value;
    const auto before = std::exchange(gauges_[at], value);
    if (at >= known_gauges ||
        std::bit_cast<std::uint64_t>(before) != std::bit_cast<std::uint64_t>(value))  // NaN too
      add(now.gauges[at], value);
  }
  for (std::size_t at = 0; at < counters_.size(); ++at) {
    const auto& sums = now.counters[at].sums;
    const auto before = std::exchange(counters_[at], sums);
    if (at >= known_counters || before.count != sums.count)
      add(now.counters[at], sums.sum - before.sum)->set_count(sums.count - before.count);
  }
}

double metrics_importer::shares::value() const {
  double all = is_sum ? 0 : std::numeric_limits<double>::quiet_NaN();
  for (const auto& [host, share] : by_host)
    all = is_sum ? all + share : std::fmax(all, share);
  return all;
}

void metrics_importer::add(std::uint64_t host, const messages::SidecarFrame::Heartbeat& heartbeat) {
  for (const auto& metric : heartbeat.metrics()) {
    metric_name name{metric.path()};
    for (int at = 0; at + 1 < metric.labels_size(); at += 2)
      name.labels.emplace_back(metric.labels(at), metric.labels(at + 1));
    if (metric.has_count()) {
      into_.counter(name, metric.help()).add_batch(metric.count(), metric.value());
      continue;
    }
    auto& gauge = into_.gauge(name, metric.help());
    auto& parts = gauges_[&gauge];
    parts.is_sum = metric.path().ends_with(".active");
    parts.by_host[host] = metric.value();
    gauge.set(parts.value());
  }
}

void metrics_importer::forget(std::uint64_t host) {
  for (auto& [gauge, parts] : gauges_) {
    if (parts.by_host.erase(host) != 0)
      gauge->set(parts.value());
  }
}

}  // namespace troupe::actors::mesh_proxy
