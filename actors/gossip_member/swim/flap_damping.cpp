#include "actors/gossip_member/swim/flap_damping.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

namespace troupe::actors::gossip::swim {

namespace {

// A healthy member that two faulty ones accuse refutes thrice a minute at most, for a member whose
// probes fail makes one in eight intervals (Lifeguard, IV-A); one that loses 80 % of what it
// receives refutes more than ten times. Six a minute for long are too many.
constexpr double refutations_limit = 18;
constexpr double refutations_half_life_intervals = 120;

// So many times the mean of all members is not much yet: where everybody flaps, it is the network.
constexpr double means = 4;

// In parts of a limit.
constexpr double forgotten = 1.0 / 32;

constexpr std::int64_t first_hold_intervals = 60;
constexpr std::int64_t probation_intervals = 1200;
constexpr std::uint32_t doublings_max = 3;  // of holds, and halvings of what it takes
// A leap of an incarnation number is no flapping.
constexpr std::uint32_t refutations_at_once_max = 3;
constexpr std::size_t few_flapping = 16;

// The badness that begins a hold after so many others.
double needed_after(std::uint32_t holds) {
  return 1.0 / (1U << std::min(holds, doublings_max));
}

}  // namespace

void flap_damping::decay(counts& seen, time_point now) const {
  const std::chrono::duration<double> since = now - seen.at;
  const double intervals = since / std::chrono::duration<double>(probe_interval_);
  seen.refutations *= std::exp2(-intervals / refutations_half_life_intervals);
  seen.at = now;
}

void flap_damping::count(counts& seen, std::uint32_t refutations, time_point now) const {
  decay(seen, now);
  seen.refutations += refutations;
}

double flap_damping::badness(counts of_it, time_point now) const {
  decay(of_it, now);
  auto of_all = of_all_;
  decay(of_all, now);
  const double members = std::max(1U, members_);
  return of_it.refutations / std::max(refutations_limit, means * of_all.refutations / members);
}

nanoseconds flap_damping::hold_of(const flaps& about) const {
  const auto doublings = std::min(about.holds == 0 ? 0 : about.holds - 1, doublings_max);
  return probe_interval_ * (first_hold_intervals << doublings);
}

bool flap_damping::is_held_out(const flaps& about, time_point now) const {
  if (!about.is_damped)
    return false;
  if (about.held_until)
    return now < *about.held_until;
  return badness(about.seen, now) >= needed_after(about.holds - 1) / 2;
}

bool flap_damping::remembers(const flaps& about, time_point now) const {
  return is_held_out(about, now) || badness(about.seen, now) >= forgotten ||
         now < about.probation_until ||
         (about.held_until && now < *about.held_until + hold_of(about));
}

bool flap_damping::is_damped(member_number about, time_point now) const {
  const auto* known = flapping_.find(about);
  return known != nullptr && is_held_out(*known, now);
}

incarnation_number flap_damping::heard_incarnation(member_number about) const {
  const auto* known = flapping_.find(about);
  return known != nullptr ? known->counted : incarnation_number{0};
}

bool flap_damping::remembers(member_number about, time_point now) const {
  const auto* known = flapping_.find(about);
  return known != nullptr && remembers(*known, now);
}

bool flap_damping::takes(const word& spoken, std::uint32_t members, time_point now) {
  if (!settings_.counts_refutations)
    return true;
  members_ = members;
  if (flapping_.find(spoken.about) == nullptr)
    forget_old(now);
  auto& known = flapping_.at_or_made(spoken.about);
  if (known.is_damped && !is_held_out(known, now)) {
    // The hold is over: that it comes back only now is not held against it.
    release(known, now);
    known.counted = spoken.incarnation;
    return true;
  }
  if (spoken.incarnation > known.counted) {
    expire_holds(known, now);
    known.counted = spoken.incarnation;
    const auto counted = std::min(spoken.refutations, refutations_at_once_max);
    count(known.seen, counted, now);
    count(of_all_, counted, now);
    hold(known, counted > 0 && badness(known.seen, now) >= needed_after(known.holds));
  }
  return !is_held_out(known, now);
}

void flap_damping::hold(flaps& about, bool is_over_limit) {
  const bool is_network = (damped_ + 1) * 3 > members_;
  if (about.is_damped || is_network || !is_over_limit)
    return;
  about.is_damped = true;
  ++about.holds;
  ++damped_;
}

// The next hold has a lower limit, which the refutations behind this one would still exceed.
void flap_damping::release(flaps& about, time_point now) {
  about.is_damped = false;
  about.held_until.reset();
  about.seen.refutations = 0;
  about.probation_until = now + probe_interval_ * probation_intervals;
  --damped_;
}

// forget_old() keeps the entries of a small pool for ever.
void flap_damping::expire_holds(flaps& about, time_point now) const {
  if (about.holds > 0 && !about.is_damped && !remembers(about, now))
    about.holds = 0;
}

void flap_damping::on_dead(member_number about, std::uint32_t members, time_point now) {
  auto* known = flapping_.find(about);
  if (known == nullptr)
    return;
  members_ = members;
  expire_holds(*known, now);
  // Others have begun to hold it out when they had counted a little more: half is enough, so that
  // all do.
  hold(*known, badness(known->seen, now) >= needed_after(known->holds) / 2);
  if (known->is_damped && !known->held_until)
    known->held_until = now + hold_of(*known);
}

bool flap_damping::prolong(member_number about, probe_of by, time_point now) {
  auto* known = flapping_.find(about);
  if (known == nullptr || !known->held_until || !is_held_out(*known, now))
    return false;
  const auto whole = hold_of(*known);
  const auto over = whole - (*known->held_until - now);
  if (over < whole / (by == probe_of::oneself ? 2 : 4))
    return false;
  known->held_until = now + whole;
  return true;
}

void flap_damping::forget(member_number about) {
  const auto* known = flapping_.find(about);
  damped_ -= known != nullptr && known->is_damped ? 1 : 0;
  flapping_.erase(about);
}

// Now and then, so that few calls pay for it: the map stays within twice what is needed.
void flap_damping::forget_old(time_point now) {
  if (flapping_.size() < std::max(few_flapping, sweep_at_))
    return;
  std::vector<member_number> over;
  flapping_.for_each([&](member_number about, const flaps& each) {
    if (!remembers(each, now))
      over.push_back(about);
  });
  for (const auto about : over)
    forget(about);
  sweep_at_ = 2 * flapping_.size();
}

}  // namespace troupe::actors::gossip::swim
