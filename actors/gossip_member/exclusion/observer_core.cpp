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

void observer_core::set_neighbors(neighborhood wanted, time_point now) {
  observers_ = std::move(wanted.observers);
  const auto before = std::exchange(subjects_, {});
  for (const auto& node : wanted.subjects)
    subjects_.push_back({node});
  for (auto each : before) {
    if (auto* current = find(each.node.position)) {
      each.node = current->node;
      each.expires = time_point::max();
      *current = each;
    } else if (each.is_reported && subjects_.size() < subjects_max) {
      each.expires = std::min(each.expires, now + former_subject_lifetime);
      subjects_.push_back(each);
    }
  }
}

observer_core::observed* observer_core::find(ring_position subject) {
  const auto found =
      std::ranges::find(subjects_, subject, [](const observed& one) { return one.node.position; });
  return found == subjects_.end() ? nullptr : &*found;
}

std::vector<outgoing_probe> observer_core::announce_stop() {
  if (!std::exchange(is_stopping_, true))
    uninformed_ = observers_;
  std::vector<outgoing_probe> notices;
  for (const auto& each : uninformed_) {
    if (each.knows_alerts)
      notices.push_back({each.address, {probe_kind::stop_notice, self_}});
  }
  return notices;
}

std::optional<wire::observer_probe> observer_core::on_probe(wire::observer_probe probe,
                                                            const swim::address& from,
                                                            time_point now) {
  if (probe.type == probe_kind::request) {
    if (probe.subject != self_)
      return std::nullopt;
    // One wakeup then serves the response and this node's own probe.
    if (now >= next_round_ - timing_.probe_interval / 4 && now < next_round_) {
      next_round_ = now;
      is_round_prompted_ = true;
    }
    std::erase_if(uninformed_, [&](const neighbor& each) {
      return each.address.member == from.member && each.address.where == from.where;
    });
    probe.type = is_stopping_ ? probe_kind::opt_out : probe_kind::response;
    return probe;
  }
  auto* subject = find(probe.subject);
  if (subject == nullptr)
    return std::nullopt;
  if (probe.type == probe_kind::alert) {
    on_alert(*subject, now);
  } else if (probe.type == probe_kind::stop_notice) {
    subject->is_probed = false;
    subject->last_alert = now;
  } else {
    on_response(*subject, probe, now);
  }
  return std::nullopt;
}

void observer_core::on_alert(observed& about, time_point now) {
  // The sender's first probe counts, so that all observers report together.
  if (!about.is_probed && !needs_probes(about, now)) {
    about.silent_since = std::max(now - timing_.probe_interval / 3, about.acknowledged);
    about.step = escalation::retried;
  }
  about.last_alert = now;
}

void observer_core::on_response(observed& from, const wire::observer_probe& probe, time_point now) {
  const std::chrono::milliseconds age{wrapped_ms(now) - probe.sent_ms};
  const time_point sent = std::chrono::floor<std::chrono::milliseconds>(now) - age;
  const bool is_late = age > timing_.timeout;
  if (sent <= from.acknowledged || (is_late && probe.type == probe_kind::response))
    return;
  from.acknowledged = sent;
  from.silent_since = time_point::max();
  from.step = escalation::none;
  // A decaying maximum, because retries and alerts add to the load of a slow node.
  from.round_trip = std::max<duration>(age, from.round_trip * 15 / 16);
  from.is_reported = false;
  from.is_armed = probe.type == probe_kind::response;
  from.has_new_opt_out = !from.is_armed;
  if (is_late)
    return;
  if (sent > last_good_round_ + timing_.probe_interval * 3 / 2)
    first_good_round_ = sent;
  last_good_round_ = std::max(last_good_round_, sent);
}

// Unprompted rounds are up to a tenth shorter, by a different amount at each node. So they drift
// until a request prompts them.
void observer_core::start_round(time_point now) {
  const auto drift = timing_.probe_interval * static_cast<int>(self_ % 100) / 1000;
  next_round_ = now + timing_.probe_interval -
                (std::exchange(is_round_prompted_, false) ? duration{0} : drift);
  std::erase_if(subjects_, [&](const observed& one) { return one.expires <= now; });
  for (auto& each : subjects_)
    each.is_probed = false;
}

observer_core::duration observer_core::retry_delay(const observed& one) const {
  return std::clamp(2 * one.round_trip, timing_.probe_interval / 6, timing_.probe_interval / 2);
}

time_point observer_core::next_escalation(const observed& one) const {
  if (one.silent_since == time_point::max() || one.step == escalation::alerted)
    return time_point::max();
  return one.silent_since + retry_delay(one) * (one.step == escalation::none ? 1 : 2);
}

// Takes the next step if it is due. Returns true if that is the first alert.
bool observer_core::escalate(observed& one, time_point now) const {
  if (now < next_escalation(one))
    return false;
  if (one.step == escalation::retried) {
    one.step = escalation::alerted;
    return true;
  }
  one.step = escalation::retried;
  one.is_probed = false;
  // After a stall here, the retry still gets its time.
  one.silent_since = std::max(one.silent_since, now - retry_delay(one) * 3 / 2);
  return false;
}

bool observer_core::needs_probes(const observed& one, time_point now) const {
  return !one.is_armed || one.step != escalation::none ||
         now < one.last_alert + 3 * timing_.probe_interval;
}

// The other observers are the nodes between this one and the subject, and then this node's own.
void observer_core::add_alerts(const observed& about, std::vector<outgoing_probe>& to) const {
  std::vector<neighbor> others;
  for (const auto* each = subjects_.data(); each != &about; ++each)
    others.push_back(each->node);
  for (const auto& each : observers_) {
    if (others.size() + 1 == observers_per_node || each.position == about.node.position)
      break;
    others.push_back(each);
  }
  for (const auto& each : others) {
    if (each.knows_alerts)
      to.push_back({each.address, {probe_kind::alert, about.node.position}});
  }
}

std::vector<outgoing_probe> observer_core::take_probes(time_point now) {
  const bool is_new_round = now >= next_round_;
  if (is_new_round)
    start_round(now);
  std::vector<outgoing_probe> probes;
  // The nearest subject that responds and knows alerts stands in for those behind it.
  bool is_delegated = false;
  for (auto& each : subjects_) {
    const bool is_first_alert = escalate(each, now);
    const bool has_news = std::exchange(each.has_new_opt_out, false) || is_first_alert ||
                          (is_new_round && each.step == escalation::alerted);
    if (has_news && each.expires == time_point::max() &&
        now >= each.last_alert + 2 * timing_.probe_interval)
      add_alerts(each, probes);
    if (!each.is_probed && (!is_delegated || needs_probes(each, now))) {
      each.is_probed = true;
      each.silent_since = std::min(each.silent_since, now);
      probes.push_back(
          {each.node.address, {probe_kind::request, each.node.position, wrapped_ms(now)}});
    }
    is_delegated =
        is_delegated || (each.node.knows_alerts && each.is_armed && each.step == escalation::none);
  }
  return probes;
}

std::optional<observer_report> observer_core::take_report(time_point now) {
  const bool is_healthy = now < last_good_round_ + 2 * timing_.probe_interval;
  // A short stall or a lost round here is no reason to put a dead node back.
  const bool keeps_reports = now < last_good_round_ + report_lifetime;
  std::vector<ring_position> unresponsive;
  next_timeout_ = time_point::max();
  for (auto& each : subjects_) {
    if (!each.is_armed || each.silent_since == time_point::max())
      continue;
    // Probes that were sent while this node was itself slow or cut off prove nothing.
    const auto since = std::max(each.silent_since, first_good_round_);
    const bool is_proven = is_healthy && last_good_round_ >= since + timing_.probe_interval / 2;
    const auto timeout = since + timing_.report_delay();
    each.is_reported = (is_proven && timeout <= now) || (each.is_reported && keeps_reports);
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
  return static_cast<std::size_t>(std::ranges::count_if(subjects_, [](const observed& one) {
    return one.is_armed && one.expires == time_point::max();
  }));
}

time_point observer_core::next_deadline() const {
  auto next = std::min({next_round_, next_report_, next_timeout_});
  for (const auto& each : subjects_)
    next = std::min(next, next_escalation(each));
  return next;
}

}  // namespace troupe::actors::gossip::exclusion
