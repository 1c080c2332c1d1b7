#include "actors/peering/peering_metrics.hpp"

#include <algorithm>
#include <utility>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::peering {

namespace {

struct peer_gauges {
  explicit peer_gauges(const std::string& peer) : labels{{"peer_name", peer}} {}

  void forget() const {
    for (auto* each : {&healthy, &exported, &imported, &lag, &round_trip, &age})
      each->set_unknown();
  }

  metric_labels labels;
  gauge_metric& healthy = process_metrics().gauge(
      {"peering.healthy", labels},
      "1 if the peering is ACTIVE, 0 if it is ESTABLISHING, FAILING or TERMINATED. On the leader.");
  gauge_metric& exported = process_metrics().gauge({"peering.exported_services", labels},
                                                   "Services exported to the peer. On the leader.");
  gauge_metric& imported = process_metrics().gauge(
      {"peering.imported_services", labels}, "Services imported from the peer. On the leader.");
  gauge_metric& lag = process_metrics().gauge(
      {"peering.lag", labels},
      "Milliseconds since the oldest exported change that the peer has not committed. On the "
      "leader.");
  gauge_metric& round_trip = process_metrics().gauge(
      {"peering.round_trip", labels},
      "Round-trip time of the last heartbeat to the peer, in milliseconds. On the leader.");
  gauge_metric& age = process_metrics().gauge(
      {"peering.import_age", labels},
      "Seconds since the imports of a FAILING peering were last current, else 0. On the leader.");
};

}  // namespace

void peering_metrics::show(const messages::PeeringList& list, std::int64_t unix_now_ns) {
  constexpr double ns_per_second = 1e9;
  auto gone = std::exchange(shown_, {});
  for (const auto& each : list.peerings()) {
    if (each.state() == "PENDING" || each.state() == "DELETING")
      continue;
    gone.erase(each.name());
    shown_.insert(each.name());
    const auto& status = each.stream_status();
    const auto age_ns = status.synced_until() == 0 ? 0 : unix_now_ns - status.synced_until();
    const peer_gauges gauges(each.name());
    gauges.healthy.set(each.state() == "ACTIVE" ? 1 : 0);
    gauges.exported.set(status.exported_services_size());
    gauges.imported.set(status.imported_services_size());
    gauges.lag.set(static_cast<double>(status.lag_ms()));
    gauges.age.set(std::max(0.0, static_cast<double>(age_ns) / ns_per_second));
    if (status.round_trip_ms() > 0)
      gauges.round_trip.set(status.round_trip_ms());
    else
      gauges.round_trip.set_unknown();
  }
  for (const auto& name : gone)
    peer_gauges(name).forget();
}

}  // namespace troupe::actors::peering
