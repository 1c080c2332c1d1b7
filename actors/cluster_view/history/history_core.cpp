#include "actors/cluster_view/history/history_core.hpp"

#include <algorithm>
#include <utility>

#include "messages/limits/freshness.hpp"

namespace troupe::actors::history {

namespace {

using messages::limits::outdated_after;
using std::chrono::seconds;

constexpr seconds connect_wait{2};
constexpr seconds claim_tolerance{5};
constexpr seconds sighting_lifetime{15};
constexpr seconds rival_survey_interval{60};

}  // namespace

// The count wraps, since a single server that changes its address at each start raises it too.
bool is_later_recovery(history_id one, history_id of) {
  constexpr auto count_max = UINT32_MAX / messages::generation_step;
  const auto ahead =
      (messages::recoveries(one.generation) + count_max - messages::recoveries(of.generation)) %
      count_max;
  return is_same({one.cluster, 0}, {of.cluster, 0}) && one.generation != 0 && ahead > 0 &&
         ahead <= count_max / 2;
}

bool is_same_term(const messages::log_mark& one, const messages::log_mark& other) {
  return one.term_start == other.term_start && one.term_stamp == other.term_stamp;
}

bool contradict(const messages::log_mark& one, const messages::log_mark& other) {
  return one.term_start != 0 && other.term_start != 0 && !is_same_term(one, other) &&
         one.term_start <= other.index && other.term_start <= one.index;
}

bool has_diverged(const messages::log_mark& leader, const messages::log_mark& server) {
  return server.index > leader.index || contradict(leader, server);
}

bool report::is_live() const {
  return is_complete && lag <= outdated_after;
}

bool is_same(history_id one, history_id other) {
  return one.generation == other.generation &&
         (one.cluster == other.cluster || one.cluster == 0 || other.cluster == 0);
}

raft_admission admit_raft(history_id own, bool has_log, history_id sender, bool sender_leads) {
  // A server with a log learns the ID from that log, not from the first leader that claims it.
  if (sender_leads && !has_log && own == history_id() && sender != own)
    return raft_admission::join;
  return is_same(own, sender) ? raft_admission::accept : raft_admission::reject;
}

bool may_add(history_id leader, const candidate& server) {
  if (server.has_other_leader || server.has_diverged)
    return false;
  return admit_raft(server.of, server.has_log, leader, true) != raft_admission::reject ||
         (!server.decides && is_later_recovery(leader, server.of));
}

bool is_rebuilt_source(std::uint64_t recorded, std::uint64_t source) {
  return recorded != 0 && recorded != source;
}

history_core::history_core(memory stored, milliseconds election_wait, settings own)
    : known_(std::move(stored)), election_wait_(election_wait), settings_(own) {}

void history_core::serve(history_id own, role as) {
  role_ = as;
  if (std::exchange(known_.followed, own) != own) {
    known_.live_at = {};
    others_.clear();
  }
}

event history_core::observe(const report& from, instant now) {
  if (role_ == role::agent) {
    if (from.of.cluster == 0)
      return event::none;
    if (known_.followed.cluster == 0)
      known_.followed = from.of;
  }
  return is_same(known_.followed, from.of) ? observe_own(from, now) : observe_other(from, now);
}

event history_core::observe_own(const report& from, instant now) {
  heard_at_ = now;
  if (!from.is_complete)
    return event::none;
  if (role_ != role::agent)
    note_own_claim(from, now);
  // 0.12.0 stored no log position, by which a rollback since then would show.
  if (from.is_live() && known_.live_at == instant() && from.log.index != 0)
    known_.policy_index = 0;
  known_.live_at = std::max(known_.live_at, now - from.lag);
  was_live_ = was_live_ || from.is_live();
  for (auto& [id, other] : others_) {
    other.own_is_lost = other.own_is_lost && !from.is_live();
    if (known_.live_at > other.claim_seen_at + report_delay_max)
      reject(id, other.latest.claim);
  }
  if (role_ != role::agent)
    return event::none;
  if (from.refuted_epoch == epoch_ || contradict(known_.log, from.log))
    return observe_branch(from, now);
  if (from.log.index >= known_.log.index || is_same_term(from.log, known_.log)) {
    log_heard_at_ = now;
    log_live_at_ = std::max(log_live_at_, now - from.lag);
  }
  known_.policy_index = std::max(known_.policy_index, from.policy_index);
  if (from.claim > known_.claim) {
    known_.claim = from.claim;
    known_.is_adopted = from.is_adopted;
    rolled_back_at_ = {};
    replaced_.reset();
  }
  if (from.log.index > known_.log.index) {
    known_.log = from.log;
    advanced_at_ = now;
  }
  const bool is_behind = from.log.index != 0 && from.log.index < known_.log.index;
  if (from.is_live() && !is_behind)
    known_.at_stake = from.at_stake;
  // Only the leader can tell a rollback from lag, and only a survey finds a rival's servers.
  is_in_doubt_ = is_in_doubt_ ||
                 (from.is_live() && is_behind && now - advanced_at_ > outdated_after) ||
                 (from.has_rival && now - surveyed_at_ > rival_survey_interval);
  return event::none;
}

void history_core::note_own_claim(const report& from, instant now) {
  if (from.claim <= own_claim_)
    return;
  // Its age comes from two servers' clocks, so it counts only for a claim from before the start.
  own_claim_at_ = own_claim_ == 0 ? now - from.claim_age : now;
  own_claim_ = from.claim;
  ran_beside_.clear();
}

namespace {

// An agent that was down may learn of a rollback after the operator has acknowledged it.
instant rollback_notice_time(const report& from, std::uint64_t known_claim, instant now) {
  return from.is_adopted && from.claim > known_claim ? instant() : now;
}

}  // namespace

event history_core::observe_branch(const report& from, instant now) {
  if (!from.is_live())  // it may be the one with the lost writes
    return event::none;
  if (is_same_term(from.log, known_.log)) {  // the same leader has resumed from a memory image
    const auto notice = rollback_notice_time(from, known_.claim, now);
    start_at(from);
    return roll_back(notice);
  }
  if (!branch_ || from.claim > branch_->latest.claim)
    branch_ = {.latest = from, .first_seen = now};
  branch_->latest = from;
  branch_->live_at = now;
  branch_->ran_beside = log_live_at_ > branch_->first_seen + report_delay_max;
  return event::none;
}

event history_core::decide_branch(instant began, instant now) {
  if (!branch_)
    return event::none;
  if (branch_->live_at < began) {
    if (log_live_at_ + outdated_after < began)
      return event::none;
    if (branch_->ran_beside) {  // it was stopped
      if (now - branch_->live_at > sighting_lifetime)
        branch_.reset();
      return event::none;
    }
    // It was stopped soon, or a later term of it looks like a continuation of the lost log. That
    // is reason to refetch, but not to report a rollback.
    branch_.reset();
    ++epoch_;
    return event::none;
  }
  const milliseconds wait = log_heard_at_ >= began ? election_wait_ : connect_wait;
  if (branch_->ran_beside || began < std::max(branch_->first_seen, log_live_at_) + wait)
    return event::none;
  const auto notice = rollback_notice_time(branch_->latest, known_.claim, now);
  start_at(report(branch_->latest));
  return roll_back(notice);
}

event history_core::roll_back(instant now) {
  rolled_back_at_ = now;
  return event::rolled_back;
}

event history_core::observe_other(const report& from, instant now) {
  std::erase_if(others_,
                [&](const auto& each) { return now - each.second.last_seen > sighting_lifetime; });
  if (others_.size() >= histories_max && !others_.contains(from.of))
    return event::none;
  const auto [found, is_new] = others_.try_emplace(from.of);
  auto& other = found->second;
  if (is_new)
    other.first_seen = now;
  if (is_new || from.claim > other.latest.claim) {
    // A claim that was seen to change is recent, whatever the servers' clocks say.
    other.claim_at = std::max(now - from.claim_age, other.live_at);
    other.claim_seen_at = now;
    other.latest = from;
  }
  other.last_seen = now;
  if (from.is_live() && from.claim < other.latest.claim && now - other.live_at > claim_tolerance) {
    other.claim_at = now - from.claim_age;  // a rollback has undone the later claim
    other.latest = from;
  }
  if (from.is_live() && from.claim == other.latest.claim) {
    other.latest = from;
    other.live_at = now - from.lag;
  }
  if (std::ranges::count(from.ran_beside, known_.followed) > 0)
    reject(from.of, from.claim);
  if (own_claim_ != 0 && other.live_at > own_claim_at_ + messages::leader_lag_ignored &&
      ran_beside_.size() < histories_max && std::ranges::count(ran_beside_, from.of) == 0)
    ran_beside_.push_back(from.of);
  return follow_if_due(now);
}

event history_core::on_survey(instant began, instant now) {
  surveyed_at_ = now;
  is_in_doubt_ = false;
  for (auto& [id, other] : others_) {
    // Time in which this node was paused or cut off from everyone proves nothing.
    if (other.last_seen < began)
      other.first_seen = now;
    // A server that abstains has no election to wait for.
    const milliseconds wait =
        heard_at_ >= began && !yields_to(other) ? election_wait_ : connect_wait;
    other.own_is_lost = began >= std::max(other.first_seen, known_.live_at) + wait;
  }
  if (const auto decided = decide_branch(began, now); decided != event::none)
    return decided;
  return follow_if_due(now);
}

void history_core::forget() {
  const auto epoch = epoch_;
  *this = history_core({}, election_wait_, settings_);
  epoch_ = epoch + 1;
}

event history_core::follow_if_due(instant now) {
  const other_history* newest = nullptr;
  for (const auto& [id, other] : others_) {
    if (other.own_is_lost && now - other.live_at <= outdated_after && may_follow(other) &&
        (newest == nullptr || other.claim_at > newest->claim_at))
      newest = &other;
  }
  if (newest == nullptr)
    return event::none;
  replaced_.reset();
  if (!known_.at_stake.is_disposable && !is_ordered(*newest))
    replaced_ = {known_.followed, now};
  reject(known_.followed, known_.claim);
  known_.live_at = newest->live_at;
  start_at(newest->latest);
  others_.clear();
  rolled_back_at_ = {};
  return event::replaced;
}

// Whether an operator has put it in the place of the own history.
bool history_core::is_ordered(const other_history& other) const {
  const auto& theirs = other.latest;
  if (is_rejected(other) || !is_recent(other) || role_ == role::only_voter)
    return false;
  const bool is_recovery = is_later_recovery(theirs.of, known_.followed);
  if (role_ == role::agent)
    return is_recovery || theirs.is_adopted;
  // Without the tolerance of is_recent(), since writes are at stake. A time that the other cluster
  // has not reached yet is from a wrong clock.
  const auto their_now = theirs.claim + (theirs.claim_age + claim_tolerance).count();
  const bool has_written_since =
      theirs.claim > 1 && last_write_ms_ > theirs.claim && last_write_ms_ <= their_now;
  return is_recovery && !has_written_since;
}

// Empty: an agent follows that history without an operator.
std::string_view history_core::agents_objection(const report& to) const {
  if (known_.at_stake.is_disposable)
    return {};
  if (known_.at_stake.has_data && is_later_recovery(known_.followed, to.of))
    return "That one is newer: a later recovery of the other";
  // A recovery that is not recent was made while the own cluster kept running.
  if (std::ranges::count(known_.rejected, to.of, &rejected_claim::of) > 0 ||
      (known_.at_stake.has_data && is_later_recovery(to.of, known_.followed)))
    return "The other has run beside that one, or the agent has left it before";
  const bool may_be_copy = to.is_adopted || to.of.cluster == known_.followed.cluster;
  return hold_cause(known_.at_stake, to.at_stake, may_be_copy, settings_);
}

bool history_core::may_follow(const other_history& other) const {
  return is_ordered(other) || (role_ == role::agent && agents_objection(other.latest).empty());
}

std::string_view history_core::refusal_cause(history_id other) const {
  const auto found = others_.find(other);
  return found == others_.end() ? "The servers that respond have an older log"
                                : agents_objection(found->second.latest);
}

// A cluster that has only just lost its leader may elect another, and so stay beside a copy.
bool history_core::yields_to(const other_history& other) const {
  return role_ == role::server && is_ordered(other) &&
         (!was_live_ || other.first_seen > known_.live_at + election_wait_);
}

std::optional<history_id> history_core::superseded_by(instant now) const {
  for (const auto& [id, other] : others_) {
    if (now - other.last_seen <= sighting_lifetime && yields_to(other))
      return id;
  }
  return std::nullopt;
}

void history_core::start_at(const report& from) {
  known_.followed = from.of;
  known_.claim = from.claim;
  known_.is_adopted = from.is_adopted;
  known_.at_stake = from.at_stake;
  known_.policy_index = from.policy_index;
  known_.log = from.log;
  branch_.reset();
  ++epoch_;
}

void history_core::reject(history_id of, std::uint64_t claim) {
  auto& all = known_.rejected;
  if (const auto found = std::ranges::find(all, of, &rejected_claim::of); found != all.end()) {
    found->claim = std::max(found->claim, claim);
    return;
  }
  if (all.size() >= histories_max)
    all.erase(all.begin());
  all.push_back({of, claim});
}

bool history_core::is_rejected(const other_history& other) const {
  return std::ranges::any_of(known_.rejected, [&](const rejected_claim& one) {
    return one.of == other.latest.of && one.claim >= other.latest.claim;
  });
}

bool history_core::is_recent(const other_history& other) const {
  return other.claim_at + claim_tolerance > known_.live_at;
}

bool history_core::wants_survey(instant now) const {
  const bool is_live = now - known_.live_at <= 2 * outdated_after;
  return is_in_doubt_ || branch_ || std::ranges::any_of(others_, [&](const auto& each) {
           return now - each.second.last_seen <= sighting_lifetime &&
                  !(is_live && is_rejected(each.second));
         });
}

access history_core::access_to(history_id other) const {
  const auto found = others_.find(other);
  // Replicators use this access, and tell sources apart by the cluster ID alone.
  if (role_ != role::agent || found == others_.end() || !found->second.own_is_lost ||
      is_rejected(found->second) || other.cluster == known_.followed.cluster)
    return access::none;
  return is_recent(found->second) ? access::register_services : access::operate;
}

std::optional<history_id> history_core::refused(instant now) const {
  for (const auto& [id, other] : others_) {
    if (other.own_is_lost && now - other.live_at <= sighting_lifetime && !may_follow(other))
      return id;
  }
  if (branch_ && branch_->ran_beside && now - branch_->live_at <= sighting_lifetime &&
      branch_->live_at - log_live_at_ > election_wait_)
    return known_.followed;
  return std::nullopt;
}

std::vector<history_id> history_core::ran_beside(std::uint64_t claim) const {
  return claim == own_claim_ ? ran_beside_ : std::vector<history_id>();
}

bool history_core::has_adopted(std::uint64_t cluster) const {
  return known_.followed.cluster == cluster && known_.is_adopted;
}

}  // namespace troupe::actors::history
