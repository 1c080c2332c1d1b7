#include "actors/mesh/mesh_proxy/traffic_reporter.hpp"

#include <algorithm>
#include <utility>

#include "messages/limit_reached.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "messages/mesh/traffic_limits.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

// Traffic that has stopped is reported as zero for this long. After that an idle proxy is silent.
constexpr int reported_idle_intervals = 30;
constexpr int longest_report_backoff = 12;  // intervals

}  // namespace

traffic_reporter::traffic_reporter(event_loop& loop, std::string service,
                                   decltype(sidecar_options::report_traffic) send,
                                   std::function<void()> count_open)
    : service_(std::move(service)),
      send_(std::move(send)),
      count_open_(std::move(count_open)),
      timer_(loop, [this] { on_interval(); }) {
  timer_.start(messages::traffic_report_interval);
}

messages::TrafficCounts* traffic_reporter::counts_of(const service_identity& other,
                                                     bool is_inbound) {
  const auto key = std::tie(is_inbound, other.service, other.datacenter, other.peer);
  if (const auto found = rows_.find(key); found != rows_.end()) {
    found->second.idle_intervals = 0;
    return &found->second.counts;
  }
  using messages::intentions::is_observable_name;
  if (other.service.empty() || !is_observable_name(other.service) ||
      !is_observable_name(other.datacenter) || !is_observable_name(other.peer))
    return nullptr;
  if (rows_.size() < messages::traffic_service_rows_max)
    return &rows_[key].counts;
  messages::limit_reached<"traffic_service_rows_max">();
  return nullptr;
}

messages::TrafficReport traffic_reporter::take_report() {
  count_open_();
  std::erase_if(
      rows_, [](const auto& each) { return each.second.idle_intervals > reported_idle_intervals; });
  messages::TrafficReport report;
  report.set_service(service_);
  for (auto& [key, each] : rows_) {
    const auto& [is_inbound, service, datacenter, peer] = key;
    auto& counts = *report.add_counts();
    counts.Swap(&each.counts);
    counts.set_inbound(is_inbound);
    counts.mutable_other()->set_name(service);
    counts.mutable_other()->set_datacenter(datacenter);
    counts.mutable_other()->set_peer(peer);
    ++each.idle_intervals;
  }
  return report;
}

// Counts that cannot be sent are dropped: later they would look like a burst.
void traffic_reporter::on_interval() {
  timer_.start(messages::traffic_report_interval);
  auto report = take_report();
  if (intervals_to_skip_ > 0) {
    --intervals_to_skip_;
    return;
  }
  if (report.counts().empty() || std::exchange(is_sending_, true))
    return;
  send_(std::move(report), [weak = weak_from_this()](bool succeeded) {
    if (const auto self = weak.lock()) {
      self->is_sending_ = false;
      self->failures_ = succeeded ? 0 : std::min(self->failures_ + 1, longest_report_backoff);
      self->intervals_to_skip_ = std::max(self->failures_ - 1, 0);
    }
  });
}

}  // namespace troupe::actors::mesh_proxy
