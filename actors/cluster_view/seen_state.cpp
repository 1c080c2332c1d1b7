#include "actors/cluster_view/seen_state.hpp"

#include <algorithm>
#include <utility>

#include "actors/cluster_view/leadership.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/error_reason.hpp"
#include "messages/limits/freshness.hpp"

namespace troupe::actors {

namespace {

template <class State>
void set_log_mark(State& out, const messages::log_mark& log) {
  out.set_log_index(log.index);
  out.set_term_start(log.term_start);
  out.set_term_stamp(log.term_stamp);
}

}  // namespace

void seen_state::reset(const std::string& datacenter, const leadership* own_server,
                       std::chrono::milliseconds election_wait, history::settings own) {
  const std::lock_guard lock(mutex_);
  datacenter_ = datacenter;
  cores_.clear();
  election_wait_ = election_wait;
  settings_ = own;
  has_heard_ = false;
  sources_.clear();
  unix_offset_ = std::chrono::nanoseconds(unix_now_ns()) - clock::now().time_since_epoch();
  shown_index_ = relayed_index_ = 0;
  own_server_ = own_server;
  current_at_ = clock::now();
  current_until_ = datacenter.empty() ? clock::time_point::max() : current_at_.load();
}

history::settings seen_state::settings() const {
  const std::lock_guard lock(mutex_);
  return settings_;
}

void seen_state::restore(const std::string& datacenter, history::memory stored) {
  const std::lock_guard lock(mutex_);
  stored.live_at = std::min(stored.live_at, instant_of(clock::now()));
  core_of(datacenter) = make_core(datacenter, std::move(stored));
}

void seen_state::forget(const std::string& datacenter) {
  const std::lock_guard lock(mutex_);
  if (datacenter == datacenter_ && own_server_ != nullptr)
    relayed_index_ = 0;
  else
    core_of(datacenter).forget();
}

history::history_core seen_state::make_core(const std::string& datacenter,
                                            history::memory stored) const {
  return history::history_core(
      std::move(stored), election_wait_,
      datacenter == datacenter_ ? settings_ : history::settings{.uses_intentions = false});
}

history::history_core& seen_state::core_of(const std::string& datacenter) {
  if (const auto found = cores_.find(datacenter); found != cores_.end())
    return found->second;
  return cores_.emplace(datacenter, make_core(datacenter, {})).first->second;
}

void seen_state::note(const std::string& datacenter, const messages::ServerState& state,
                      const std::string& server, clock::time_point now) {
  const auto report = report_of(state);
  const std::lock_guard lock(mutex_);
  const bool is_own = datacenter == datacenter_;
  if (const auto* own = is_own ? own_server_.load() : nullptr) {
    if (report.is_complete && report.of == own->history())
      relayed_index_ = std::max(relayed_index(), state.policy_index());
    return;
  }
  auto& core = core_of(datacenter);
  core.observe(report, instant_of(now));
  // Servers up to 0.11.0 send no state.
  const bool is_followed =
      report.of == core.known().followed || (report.of.cluster == 0 && report.claim == 0);
  if (!is_own)
    return;
  if (!report.is_complete || !is_followed) {
    if (sources_.erase(server) > 0)
      update_validity(now);
    return;
  }
  if (report.log.index == 0 || report.log == core.known().log)
    shown_index_ = state.shown_index();
  const auto current_at = now - report.lag;
  if (!std::exchange(has_heard_, true) || current_at > current_at_.load())
    current_at_ = current_at;
  sources_.insert_or_assign(server,
                            source{current_at, current_at + messages::limits::outdated_after});
  update_validity(now);
}

void seen_state::expect_report(const std::string& server, std::chrono::nanoseconds pause,
                               clock::time_point now) {
  // The usual validity has one half for a pause, and one for the response.
  constexpr auto half = std::chrono::nanoseconds{messages::limits::outdated_after} / 2;
  const auto valid_for = std::max(pause, half) + half;
  const std::lock_guard lock(mutex_);
  const auto found = sources_.find(server);
  if (found == sources_.end())
    return;
  auto& from = found->second;
  from.valid_until = std::exchange(from.is_new, false)
                         ? from.current_at + valid_for
                         : std::min(from.valid_until, now + valid_for);
  update_validity(now);
}

void seen_state::update_validity(clock::time_point now) {
  std::erase_if(sources_, [now](const auto& each) { return each.second.valid_until <= now; });
  auto until = current_at_.load() + messages::limits::outdated_after;
  for (const auto& [server, from] : sources_)
    until = std::max(until, from.valid_until);
  current_until_ = until;
}

void seen_state::describe(const std::string& datacenter, messages::history_id theirs,
                          messages::SeenState& out) {
  const std::lock_guard lock(mutex_);
  if (const auto* own = datacenter == datacenter_ ? own_server_.load() : nullptr) {
    set_position(out, {own->cluster_id(), own->generation(), 0});
    out.set_epoch(0);
    set_log_mark(out, own->facts().log);
    return;
  }
  const auto& core = core_of(datacenter);
  const auto& known = core.known();
  set_position(out, {known.followed.cluster, known.followed.generation, known.policy_index});
  out.set_pinned(known.followed.cluster != 0);
  out.set_epoch(core.epoch());
  set_log_mark(out, known.log);
  out.set_access(static_cast<std::uint32_t>(core.access_to(theirs)));
}

std::map<std::string, history::history_core> seen_state::cores() const {
  const std::lock_guard lock(mutex_);
  return cores_;
}

history::instant seen_state::instant_of(clock::time_point time) const {
  return std::chrono::floor<history::instant>(time.time_since_epoch() + unix_offset_.load());
}

std::uint32_t seen_state::epoch(const std::string& datacenter) const {
  const std::lock_guard lock(mutex_);
  const auto found = cores_.find(datacenter.empty() ? datacenter_ : datacenter);
  return found == cores_.end() ? 0 : found->second.epoch();
}

std::vector<messages::history_id> seen_state::ran_beside(std::uint64_t claim) {
  const std::lock_guard lock(mutex_);
  return core_of(datacenter_).ran_beside(claim);
}

void seen_state::set_relay(const std::string& id) {
  const std::lock_guard lock(mutex_);
  relay_ = id;
  relay_until_ = clock::now() + 2 * messages::limits::server_probe_interval;
}

std::string seen_state::relay() const {
  const std::lock_guard lock(mutex_);
  return clock::now() < relay_until_ ? relay_ : std::string();
}

std::uint64_t seen_state::current_index() const {
  if (age().count() > 0)
    return 0;
  const auto* server = own_server_.load();
  return server != nullptr ? server->shown_index() : shown_index_.load();
}

std::chrono::milliseconds seen_state::age(clock::time_point now) const {
  using std::chrono::milliseconds;
  if (const auto* server = own_server_.load()) {
    const auto lag = server->last_contact(now);
    return lag > messages::limits::outdated_after ? lag : milliseconds{0};
  }
  return now < current_until_.load() ? milliseconds{0}
                                     : std::chrono::ceil<milliseconds>(now - current_at_.load());
}

std::shared_ptr<seen_state> make_seen_state() {
  return std::make_shared<seen_state>();
}

history::report report_of(const messages::ServerState& state) {
  using std::chrono::milliseconds;
  std::vector<messages::history_id> beside;
  for (const auto& other : state.ran_beside())
    beside.push_back({other.cluster_id(), other.generation()});
  return {.of = {state.cluster_id(), state.generation()},
          // 0.12.0 says only whether there ever was an adoption.
          .claim = std::max<std::uint64_t>(state.claim(), state.adopted() ? 1 : 0),
          .claim_age = milliseconds(state.claim_age_ms()),
          .is_adopted = state.adopted(),
          .at_stake = history::decode_stake(state.stake()),
          .lag = milliseconds(state.lag_ms()),
          .is_complete = !state.incomplete(),
          .policy_index = state.policy_index(),
          .log = {state.log_index(), state.term_start(), state.term_stamp()},
          .refuted_epoch =
              state.has_refuted_epoch() ? std::optional(state.refuted_epoch()) : std::nullopt,
          .has_rival = state.has_rival(),
          .ran_beside = std::move(beside)};
}

state_position applied_position(const leadership& server) {
  return {server.cluster_id(), server.generation(), server.shown_index()};
}

bool is_outdated(const leadership& server) {
  return !server.is_complete() || server.last_contact() > messages::limits::outdated_after;
}

bool lags_behind_leader(const leadership& server) {
  return !server.leads() && is_outdated(server) &&
         (server.leader_known() || !server.seen().relay().empty());
}

void describe_state(const leadership& server, messages::ServerState& out) {
  // First: with an index from before the restore, an agent would accept a still empty server.
  const auto facts = server.facts();
  const auto now_ms = static_cast<std::uint64_t>(unix_now_ns() / 1'000'000);
  out.set_adopted(facts.is_adopted);
  out.set_claim(facts.claim);
  out.set_claim_age_ms(now_ms - std::min(now_ms, facts.claim));
  out.set_stake(history::encode_stake(history::stake_of(facts, server.seen().settings())));
  set_log_mark(out, facts.log);
  out.set_has_rival(server.has_rival());
  out.clear_ran_beside();
  for (const auto other : server.seen().ran_beside(facts.claim)) {
    auto& added = *out.add_ran_beside();
    added.set_cluster_id(other.cluster);
    added.set_generation(other.generation);
  }
  out.set_shown_index(server.shown_index());
  out.set_incomplete(!server.is_complete());
  out.set_cluster_id(server.cluster_id());
  out.set_generation(server.generation());
  const auto relayed = server.seen().relayed_index();
  out.set_policy_index(relayed > server.shown_index() ? relayed : server.policy_index());
  out.set_lag_ms(std::max<std::int64_t>(server.last_contact().count(), 0));
}

messages::failure outdated_failure() {
  return {messages::errc::no_leader, "No cluster leader", messages::error_reason::state_outdated};
}

}  // namespace troupe::actors
