#include "actors/gossip_member/exclusion/observer_core.hpp"

#include <algorithm>
#include <utility>

namespace troupe::actors::gossip::exclusion {

namespace {

using probe_kind = wire::observer_probe::kind;

// An observer may learn of a failure before the leader has made serfHealth critical. Withdrawing
// the report at once would put the node back into discovery.
constexpr std::chrono::seconds former_subject_lifetime{15};

std::uint32_t wrapped_ms(time_point time) {
  return static_cast<std::uint32_t>(time.time_since_epoch() / std::chrono::milliseconds{1});
}

}  // namespace

observer_core::observer_core(messages::exclusion_timing timing, ring_position self, time_point now)
    : timing_(timing),
      self_(self),
      next_round_(now + timing.probe_interval * static_cast<int>(self % 1000) / 1000) {
  // Above the sequence of this node's previous process.
  reported_.sequence = static_cast<std::uint64_t>(now.time_since_epoch().count());
}

void observer_core::set_subjects(const std::vector<subject>& wanted, time_point now) {
  const auto before = std::exchange(subjects_, {});
  for (const auto& node : wanted)
    subjects_.push_back({node});
  for (auto each : before) {
    const auto kept = std::ranges::find(subjects_, each.node.position,
                                        [](const observed& one) { return one.node.position; });
    if (kept != subjects_.end()) {
      *kept = {kept->node, each.is_armed, each.is_reported, each.acknowledged};
    } else if (each.is_reported && subjects_.size() < subjects_max) {
      each.expires = std::min(each.expires, now + former_subject_lifetime);
      subjects_.push_back(each);
    }
  }
}

std::optional<wire::observer_probe> observer_core::on_probe(wire::observer_probe probe,
                                                            time_point now) {
  if (probe.type != probe_kind::request) {
    on_response(probe, now);
  } else if (probe.subject == self_) {
    probe.type = is_stopping_ ? probe_kind::opt_out : probe_kind::response;
    return probe;
  }
  return std::nullopt;
}

void observer_core::on_response(const wire::observer_probe& probe, time_point now) {
  const auto from = std::ranges::find(subjects_, probe.subject,
                                      [](const observed& one) { return one.node.position; });
  const std::chrono::milliseconds age{wrapped_ms(now) - probe.sent_ms};
  const time_point sent = std::chrono::floor<std::chrono::milliseconds>(now) - age;
  if (from == subjects_.end() || sent <= from->acknowledged)
    return;
  const bool is_late = age > timing_.timeout;
  if (is_late && probe.type == probe_kind::response)
    return;
  from->acknowledged = sent;
  from->is_reported = false;
  from->is_armed = probe.type == probe_kind::response;
  if (is_late)
    return;
  if (sent > last_good_round_ + timing_.probe_interval * 3 / 2)
    first_good_round_ = sent;
  last_good_round_ = std::max(last_good_round_, sent);
}

// Probes that were sent while this node was itself slow or cut off prove nothing.
time_point observer_core::timeout_of(const observed& one) const {
  if (!one.is_armed)
    return time_point::max();
  return std::max(one.acknowledged + timing_.probe_interval, first_good_round_) + timing_.timeout;
}

std::vector<outgoing_probe> observer_core::take_probes(time_point now) {
  if (now < next_round_)
    return {};
  next_round_ += timing_.probe_interval * ((now - next_round_) / timing_.probe_interval + 1);
  std::erase_if(subjects_, [&](const observed& one) { return one.expires <= now; });
  std::vector<outgoing_probe> probes;
  probes.reserve(subjects_.size());
  for (const auto& each : subjects_)
    probes.push_back(
        {each.node.address, {probe_kind::request, each.node.position, wrapped_ms(now)}});
  return probes;
}

std::optional<observer_report> observer_core::take_report(time_point now) {
  const bool is_healthy = now < last_good_round_ + 2 * timing_.probe_interval;
  // A short stall or a lost round here is no reason to put a dead node back.
  const bool keeps_reports = now < last_good_round_ + report_lifetime;
  std::vector<ring_position> unresponsive;
  next_timeout_ = time_point::max();
  for (auto& each : subjects_) {
    const auto timeout = timeout_of(each);
    each.is_reported = (is_healthy && timeout <= now) || (each.is_reported && keeps_reports);
    if (each.is_reported)
      unresponsive.push_back(each.node.position);
    else if (timeout > now)
      next_timeout_ = std::min(next_timeout_, timeout);
  }
  if (unresponsive == reported_.unresponsive && now < next_report_)
    return std::nullopt;
  // A new leader adopts the exclusions, so a withdrawal has to outlast an election.
  if (!reported_.unresponsive.empty())
    repeat_until_ = now + report_lifetime;
  next_report_ =
      unresponsive.empty() && now >= repeat_until_ ? time_point::max() : now + report_interval;
  reported_ = {reported_.sequence + 1, std::move(unresponsive)};
  return reported_;
}

std::size_t observer_core::armed_subjects() const {
  return static_cast<std::size_t>(std::ranges::count_if(subjects_, &observed::is_armed));
}

time_point observer_core::next_deadline() const {
  return std::min({next_round_, next_report_, next_timeout_});
}

}  // namespace troupe::actors::gossip::exclusion
