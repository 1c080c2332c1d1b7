#include "actors/mesh/topology/traffic_core.hpp"

#include <algorithm>
#include <cmath>

#include "messages/limit_reached.hpp"
#include "messages/mesh/traffic_limits.hpp"

namespace troupe::actors::topology {

namespace {

constexpr std::chrono::minutes rate_window{1};

void set_traffic_service(const service_address& from, messages::TrafficService& to) {
  to.set_name(from.name);
  to.set_datacenter(from.datacenter);
  to.set_peer(from.peer);
}

// Both ends count the same connections, but either may have proxies that do not report. A failure
// at the destination is none if the source has retried elsewhere.
void merge_inbound_rates(const messages::TrafficRates& inbound, messages::TrafficRates& rates) {
  rates.set_connections(
      std::max(rates.connections(), inbound.connections() - inbound.failed() + inbound.denied()));
  rates.set_failed(std::max(rates.failed(), inbound.denied()));
  rates.set_denied(std::max(rates.denied(), inbound.denied()));
  rates.set_open(std::max(rates.open(), inbound.open()));
  rates.set_bytes(std::max(rates.bytes(), inbound.bytes()));
}

}  // namespace

void traffic_core::sample::add(const sample& later) {
  last = later.last;
  connections += later.connections;
  failed += later.failed;
  denied += later.denied;
  open += later.open;
  bytes += later.bytes;
}

void traffic_core::record(const messages::TrafficReport& report, seconds now) {
  expire(now);
  const service_address own{report.service()};
  for (const auto& each : report.counts()) {
    const service_address other{each.other().name(), each.other().datacenter(),
                                each.other().peer()};
    const auto [at, is_new] =
        edges_.try_emplace(each.inbound() ? std::pair(other, own) : std::pair(own, other));
    auto& samples = each.inbound() ? at->second.inbound : at->second.outbound;
    if (samples.empty() && !reserve_row(own.name)) {
      note_dropped(now);
      if (is_new)
        edges_.erase(at);
      continue;
    }
    append(samples, {now, now, static_cast<float>(each.connections()),
                     static_cast<float>(each.failed()), static_cast<float>(each.denied()),
                     static_cast<float>(each.open()), static_cast<float>(each.bytes())});
  }
}

bool traffic_core::reserve_row(const std::string& service) {
  if (rows_ == traffic_rows_max) {
    messages::limit_reached<"traffic_rows_max">();
    return false;
  }
  auto& own = rows_by_service_[service];
  if (own == messages::traffic_service_rows_max) {
    messages::limit_reached<"traffic_service_rows_max">();
    return false;
  }
  ++own;
  ++rows_;
  return true;
}

void traffic_core::append(row& samples, const sample& added) {
  const auto now = added.last;
  if (!samples.empty() && samples.back().last == now)
    return samples.back().add(added);
  std::size_t kept = 0;
  for (const auto& each : samples) {
    if (kept > 0 && now - each.last >= rate_window &&
        each.last / rate_window == samples[kept - 1].last / rate_window)
      samples[kept - 1].add(each);
    else if (now - each.last < traffic_history)
      samples[kept++] = each;
  }
  samples.resize(kept);
  samples.push_back(added);
}

void traffic_core::expire(seconds now) {
  if (now < next_expiry_)
    return;
  next_expiry_ = now + rate_window;
  const auto release = [&](row& samples, const std::string& service) {
    if (samples.empty() || now - samples.back().last < traffic_history)
      return;
    samples.clear();
    --rows_;
    if (--rows_by_service_[service] == 0)
      rows_by_service_.erase(service);
  };
  for (auto& [ends, each] : edges_) {
    release(each.outbound, ends.first.name);
    release(each.inbound, ends.second.name);
  }
  std::erase_if(edges_, [](const auto& each) {
    return each.second.outbound.empty() && each.second.inbound.empty();
  });
}

// Minute 0 is the last 60 seconds. The others are the clock's minutes before the current one.
std::map<int, messages::TrafficRates> traffic_core::rates_of(const row& samples, seconds now) {
  std::map<int, sample> sums;
  for (const auto& each : samples) {
    const auto age = static_cast<int>(now / rate_window - each.last / rate_window);
    if (now - each.last < rate_window)
      sums.try_emplace(0, sample{.first = each.first}).first->second.add(each);
    if (age > 0 && age < traffic_history.count())
      sums.try_emplace(age, sample{.first = each.first}).first->second.add(each);
  }
  std::map<int, messages::TrafficRates> all;
  for (const auto& [age, sum] : sums) {
    // Only the intervals that were reported count, so a new edge has its full rate at once. A
    // report may arrive a second early.
    constexpr auto interval = messages::traffic_report_interval;
    const auto intervals =
        std::min((sum.last - sum.first + seconds{1}) / interval + 1, rate_window / interval);
    const auto average = [](float total, auto over) {
      return std::round(1000 * static_cast<double>(total) / static_cast<double>(over)) / 1000;
    };
    const auto covered = intervals * interval.count();
    auto& rates = all[age];
    rates.set_minutes_ago(age);
    rates.set_connections(average(sum.connections, covered));
    rates.set_failed(average(sum.failed, covered));
    rates.set_denied(average(sum.denied, covered));
    rates.set_open(average(sum.open, intervals));
    rates.set_bytes(average(sum.bytes, covered));
  }
  return all;
}

void traffic_core::read(seconds now, messages::Traffic& out) const {
  out.set_incomplete(now < incomplete_until_);
  for (const auto& [ends, each] : edges_) {
    auto history = rates_of(each.outbound, now);
    const auto inbound = rates_of(each.inbound, now);
    for (const auto& [age, rates] : inbound) {
      if (const auto [at, is_new] = history.try_emplace(age, rates); !is_new)
        merge_inbound_rates(rates, at->second);
    }
    if (history.empty())
      continue;
    auto& shown = *out.add_edges();
    set_traffic_service(ends.first, *shown.mutable_source());
    set_traffic_service(ends.second, *shown.mutable_destination());
    shown.set_built_in_destination(inbound.contains(history.begin()->first));
    for (auto& [age, rates] : history)
      *shown.add_history() = std::move(rates);
  }
}

}  // namespace troupe::actors::topology
