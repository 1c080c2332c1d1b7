#include "actors/gossip_member/exclusion/verdict_core.hpp"

#include <algorithm>
#include <utility>

namespace troupe::actors::gossip::exclusion {

namespace {

// Damping: the hold doubles each time that a node fails again within penalty_lifetime.
constexpr std::chrono::nanoseconds hold_min = std::chrono::seconds{2};
constexpr std::chrono::nanoseconds hold_max = std::chrono::seconds{30};
constexpr std::chrono::minutes penalty_lifetime{1};

}  // namespace

void verdict_core::set_member(const std::string& node, bool is_on_ring) {
  const auto position = position_of(node);
  if (is_on_ring) {
    ring_.emplace(position, node);
  } else {
    ring_.erase(position);
    reports_.erase(position);
    // An outage that gossip notices may be a reboot, which is no flap.
    penalties_.erase(position);
    if (const auto found = verdicts_.find(position); found != verdicts_.end())
      found->second.hold = {};
  }
}

void verdict_core::on_report(std::string_view observer, observer_report report, time_point now) {
  const auto position = position_of(observer);
  if (!ring_.contains(position))
    return;
  auto& stored = reports_[position];
  if (stored.expires > now && report.sequence <= stored.report.sequence)
    return;
  auto& nodes = report.unresponsive;
  std::ranges::sort(nodes);
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  stored = {std::move(report), now + report_lifetime};
}

void verdict_core::adopt(const std::string& node, time_point now) {
  verdicts_.try_emplace(position_of(node),
                        verdict{.node = node,
                                .confirmed = now + report_lifetime,
                                .witnesses = observers_of(ring_, position_of(node))});
}

void verdict_core::reset() {
  reports_.clear();
  suspects_.clear();
  verdicts_.clear();
  penalties_.clear();
}

verdict_core::changes verdict_core::decide(time_point now) {
  const auto has_expired = [&](const auto& each) { return each.second.expires <= now; };
  std::erase_if(reports_, has_expired);
  std::erase_if(penalties_, has_expired);
  find_suspects(now);
  changes found{add_verdicts(now), end_verdicts(now)};
  for (auto& [node, each] : verdicts_) {
    const bool responds = each.confirmed < now;
    found.holds = std::exchange(each.responds, responds) != responds || found.holds;
  }
  return found;
}

void verdict_core::find_suspects(time_point now) {
  for (auto& [node, each] : suspects_)
    each.reporters.clear();
  for (const auto& [observer, stored] : reports_) {
    for (const auto node : stored.report.unresponsive)
      suspects_.try_emplace(node, suspect{{}, now}).first->second.reporters.push_back(observer);
  }
  std::erase_if(suspects_,
                [](const auto& each) { return each.second.reporters.size() < reports_min; });
  for (auto& [node, each] : suspects_) {
    // A node that has failed sent its last report at least a report delay before it became a
    // suspect.
    const auto own = reports_.find(node);
    each.is_silent = own == reports_.end() ||
                     own->second.expires - report_lifetime <= each.since - timing_.report_delay();
  }
}

bool verdict_core::is_silent(ring_position node) const {
  const auto found = suspects_.find(node);
  return found != suspects_.end() && found->second.is_silent;
}

// Observers that failed with their subject must not block its verdict. Suspects that still report
// do count: if only UDP is partitioned, each side suspects the other.
bool verdict_core::has_quorum(ring_position node) const {
  auto voters = observers_of(ring_, node);
  std::erase_if(voters, [&](ring_position each) { return is_silent(each); });
  const auto& reporters = suspects_.at(node).reporters;
  const auto votes =
      static_cast<std::size_t>(std::ranges::count_if(voters, [&](ring_position each) {
        return std::ranges::binary_search(reporters, each) && !verdicts_.contains(each);
      }));
  return votes >= reports_min && 2 * votes > voters.size();
}

std::size_t verdict_core::trusted_reports(ring_position node) const {
  const auto found = suspects_.find(node);
  if (found == suspects_.end())
    return 0;
  auto observers = observers_of(ring_, node);
  const auto& earlier = verdicts_.at(node).witnesses;
  observers.insert(observers.end(), earlier.begin(), earlier.end());
  return static_cast<std::size_t>(
      std::ranges::count_if(found->second.reporters, [&](ring_position each) {
        return !is_silent(each) && std::ranges::count(observers, each) > 0;
      }));
}

// Most of its observers have reported to this leader, and none names it.
bool verdict_core::is_withdrawn(ring_position node) const {
  const auto& witnesses = verdicts_.at(node).witnesses;
  std::size_t heard = 0;
  for (const auto each : witnesses) {
    const auto found = reports_.find(each);
    if (found == reports_.end())
      continue;
    if (std::ranges::binary_search(found->second.report.unresponsive, node))
      return false;
    ++heard;
  }
  return 2 * heard > witnesses.size();
}

// A quorum must last a probe interval. That completes the timeout, and lets an observer withdraw a
// report that was stuck behind a partition. The nodes of a rack reach theirs within about an
// interval of each other, so waiting for the last one makes them one change.
std::vector<verdict> verdict_core::add_verdicts(time_point now) {
  // While this node is stalled it reads no withdrawals, so that time does not count.
  const auto elapsed = std::min<std::chrono::nanoseconds>(now - std::exchange(last_decision_, now),
                                                          4 * decision_interval);
  const auto wait = timing_.probe_interval + decision_interval;
  std::vector<ring_position> agreed;
  bool is_any_pending = false;
  std::chrono::nanoseconds longest{0};
  for (auto& [node, each] : suspects_) {
    if (verdicts_.contains(node) || !has_quorum(node)) {
      each.agreed_for.reset();
      continue;
    }
    const auto lasted = each.agreed_for ? *each.agreed_for + elapsed : std::chrono::nanoseconds{0};
    each.agreed_for = lasted;
    longest = std::max(longest, lasted);
    if (lasted >= wait)
      agreed.push_back(node);
    else
      is_any_pending = true;
  }
  if (is_any_pending && longest < wait + timing_.probe_interval * 3 / 2)
    return {};
  std::vector<verdict> added;
  for (const auto node : agreed) {
    auto& made = verdicts_[node];
    made.node = ring_.at(node);
    made.witnesses = observers_of(ring_, node);
    made.observers = std::min(observers_per_node, ring_.size() - 1);
    made.reports = std::min(made.observers, trusted_reports(node));
    if (const auto found = penalties_.find(node); found != penalties_.end())
      made.hold = found->second.hold;
    added.push_back(made);
  }
  return added;
}

// Not by the quorum alone: as gossip removes failed nodes, the ring gives the others new observers,
// which never saw them respond.
std::vector<std::string> verdict_core::end_verdicts(time_point now) {
  std::vector<std::string> ended;
  for (auto each = verdicts_.begin(); each != verdicts_.end();) {
    auto& [node, current] = *each;
    const auto reports = trusted_reports(node);
    current.reports = std::max(current.reports, reports);
    if (reports >= reports_min && (2 * reports > current.reports || has_quorum(node)))
      current.confirmed = now;
    if (current.confirmed > now && is_withdrawn(node))  // an adopted verdict
      current.confirmed = now;
    if (now <= current.confirmed + current.hold) {
      ++each;
      continue;
    }
    penalties_[node] = {std::clamp(2 * current.hold, hold_min, hold_max), now + penalty_lifetime};
    ended.push_back(std::move(current.node));
    each = verdicts_.erase(each);
  }
  return ended;
}

}  // namespace troupe::actors::gossip::exclusion
