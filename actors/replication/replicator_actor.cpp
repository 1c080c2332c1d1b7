#include "actors/replication/replicator_actor.hpp"

#include <algorithm>
#include <iterator>

#include <caf/actor_system.hpp>
#include <fmt/core.h>

#include "actors/acl/requests.hpp"
#include "actors/cluster_view/state_changes.hpp"
#include "actors/replication/requests.hpp"
#include "actors/rpc/consul/cluster_id.hpp"
#include "actors/rpc/freshness.hpp"
#include "actors/rpc/leader_proposal.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/cluster_id.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/failure_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::replication {

namespace {

using namespace std::chrono_literals;
using std::chrono::nanoseconds;

// Each response carries the cluster ID and proves that the source is reachable.
constexpr std::chrono::milliseconds poll_wait = 5s;
constexpr auto poll_margin = 2s;
constexpr auto status_interval = 1s;
constexpr auto source_check_interval = 10s;
constexpr auto stopped_check_interval = 1s;
constexpr auto log_repeat_interval = 5min;
// Enough to hide the latency to another datacenter.
constexpr std::size_t writes_in_flight_max = 32;
// At startup the source is unreachable for a moment, which is not worth a warning.
constexpr int quiet_failures = 2;
constexpr int quiet_outages = 6;
// No backoff, which would delay revocations after a partition. The link has its own.
constexpr nanoseconds outage_retry_pause = 500ms;
constexpr std::size_t removal_names_max = 100;

// Comparisons take at most a sixtieth of the time, however much data there is.
nanoseconds pause_between_comparisons(nanoseconds took, bool is_dry_run) {
  constexpr int factor = 60;
  constexpr int dry_run_factor = 5;
  return is_dry_run ? took * dry_run_factor : std::clamp<nanoseconds>(took * factor, 10s, 10min);
}

constexpr backoff retry_pauses{1s, 8s, 0};

bool involves_consul(std::uint64_t followed_id, std::uint64_t source_id) {
  return followed_id == consul::consul_cluster_id || source_id == consul::consul_cluster_id;
}

// Consul's servers do not have `operator cluster accept`.
std::string resume_command(const std::string& source, std::uint64_t followed_id,
                           std::uint64_t source_id) {
  return involves_consul(followed_id, source_id)
             ? fmt::format("\"troupe operator replication resume -source={}\"", source)
             : "\"troupe operator cluster accept\" in " + source;
}

struct replicator_state : actor_state<replicator_actor> {
  static constexpr const char* name = "replicator";
  using actor_state::actor_state;

  replicator_actor::behavior_type start(std::shared_ptr<replicator> given) {
    logic = std::move(given);
    return logic->start(self_);
  }

  std::shared_ptr<replicator> logic;
};

}  // namespace

replicator::replicator(replicator_settings settings, replicator_traits traits)
    : settings_(std::move(settings)),
      traits_(std::move(traits)),
      published_(settings_.board->add_slot()) {}

void replicator::make_gauges() {
  for (const auto& name : traits_.gauges) {
    const auto gauge = [&](const std::string& suffix, const std::string& help) {
      return &own_node().metrics->gauge({"leader.replication." + name + suffix, traits_.labels},
                                        help);
    };
    gauges_.push_back(
        {gauge(".status", "1 if the last round of replication succeeded, else 0."),
         gauge(".index", "Last source index that was fully replicated."),
         gauge(".lag", "Seconds since the replica was last in sync with its source."),
         gauge(".stopped", "1 if replication is stopped because the source was rebuilt.")});
  }
}

replicator_actor::behavior_type replicator::start(actor_of<replicator_actor>* self) {
  self_ = self;
  make_gauges();
  round_timer_.emplace(*self_, [this] { next_round(); });
  wait_timer_.emplace(*self_, [this] { on_wait_expired(); });
  self_->on_leadership([this] { restart(); });
  self_->every_while_leading(status_interval, [this] { publish(); });
  self_->send(own_node().state_machine, subscription_to_everything());
  restart();
  return {[this](const m::ChangeSet&) { restart(); },
          [this](const m::ReplicationStatusQuery&) { return on_sync(); }};
}

// -- rounds ---------------------------------------------------------------------------

void replicator::restart() {
  abandon_round();
  round_timer_->cancel();
  source_id_ = followed_id_;
  failures_ = 0;
  has_synced_ = false;
  logged_cause_.clear();
  lag_ = lag_clock(now());
  status_.Clear();
  is_late_ = false;
  if (self_->leads())
    wait_for(0s);
  else
    release_writes(waiting_.size());
  publish();
}

void replicator::abandon_round() {
  ++round_;
  is_idle_ = false;
  writes_.clear();
  writes_in_flight_ = 0;
  on_written_ = nullptr;
  compare_next_round();
  check_due_ = {};
  lag_.on_failure();
}

void replicator::restart_round() {
  abandon_round();
  wait_for(traits_.pause);
}

void replicator::wait_for(nanoseconds pause) {
  round_timer_->fire_at(now() + pause);
}

void replicator::next_round() {
  is_idle_ = false;
  covered_ = waiting_.size();
  if (check_due_ <= now())
    check_source();
  else
    begin_round();
  publish();
}

void replicator::begin_round() {
  const bool compares = comparison_due_ <= now();
  if (is_stopped() && !compares)
    return wait_for(stopped_check_interval);
  comparing_since_.reset();
  if (compares) {
    reset();
    source_state_.reset();
    removals_ = changes_ = {};
    comparing_since_ = now();
  }
  has_response_ = false;
  covered_ = waiting_.size();
  run_round();
}

void replicator::block_after(m::ReadOptions& options, std::uint64_t index) {
  is_idle_ = index != 0 && waiting_.empty();
  options.set_min_index(is_idle_ ? index : 0);
  options.set_wait_ms(poll_wait.count());
}

bool replicator::is_same_history(const m::QueryMeta& meta) {
  is_idle_ = false;
  const std::pair state(meta.generation(), meta.restored());
  if (meta.cluster_id() != source_id_ || state != source_state_.value_or(state)) {
    restart_round();
    return false;
  }
  source_state_ = state;
  if (!std::exchange(has_response_, true))
    lag_.on_response(now());
  return true;
}

void replicator::write(std::vector<m::Command> commands, std::function<void()> then) {
  if (is_stopped()) {
    for (const auto& command : commands)
      note_pending(command);
    return then();
  }
  writes_.assign(std::make_move_iterator(commands.begin()),
                 std::make_move_iterator(commands.end()));
  on_written_ = std::move(then);
  write_more();
}

void replicator::pending_items::add(std::string_view name) {
  if (++count <= removal_names_max)
    first_names.emplace_back(name);
}

void replicator::note_pending_removal(std::string_view name) {
  removals_.add(name);
}

// What the replica lacks may have been deleted after the source's snapshot.
void replicator::note_pending(const m::Command& command) {
  if (command.has_kv())
    (command.kv().verb() == m::KvWrite::DELETE_CAS ? removals_ : changes_)
        .add("key " + m::go_quote(command.kv().entry().key()));
  if (const auto& entry = command.config_entry_set().entry(); command.has_config_entry_set())
    changes_.add(
        fmt::format("{}/{}", m::config_entries::kind_of(entry), m::config_entries::name_of(entry)));
  const auto& rows = command.acl().copied();
  for (const auto& row : rows.policies())
    changes_.add("policy " + row.name());
  for (const auto& row : rows.roles())
    changes_.add("role " + row.name());
  for (const auto& row : rows.tokens())
    changes_.add("token " + row.accessor_id());
}

void replicator::write_more() {
  for (; !writes_.empty() && writes_in_flight_ < writes_in_flight_max; writes_.pop_front()) {
    ++writes_in_flight_;
    auto proposal = as_server<m::Propose>(settings_.destination);
    if (settings_.destination == own_node().datacenter)
      proposal = leader_proposal(self_->term(), std::move(proposal));
    *proposal.mutable_command() = std::move(writes_.front());
    ask(std::move(proposal), [this](const m::CommandResult& result) {
      if (!result.error().empty())
        return fail({m::errc::failed, result.error()});
      if (!result.done())  // a check-and-set lost against another writer
        compare_next_round();
      --writes_in_flight_;
      write_more();
    });
  }
  if (writes_in_flight_ == 0)
    std::exchange(on_written_, nullptr)();
}

void replicator::compare_next_round() {
  comparing_since_.reset();
  comparison_due_ = {};
}

void replicator::finish_round(std::uint64_t index) {
  if (comparing_since_)
    comparison_due_ = now() + pause_between_comparisons(now() - *comparing_since_, is_stopped());
  failures_ = 0;
  const bool has_logged = !std::exchange(logged_cause_, {}).empty();
  if (is_stopped()) {
    status_.set_pending_removals(removals_.count);
    status_.mutable_pending_removal_names()->Assign(removals_.first_names.begin(),
                                                    removals_.first_names.end());
    status_.set_pending_changes(changes_.count);
    status_.mutable_pending_change_names()->Assign(changes_.first_names.begin(),
                                                   changes_.first_names.end());
    wait_for(stopped_check_interval);
  } else {
    if (has_logged)
      log::info("replication: {} has recovered", label());
    has_synced_ = true;
    lag_.on_applied(now(), traits_.pause + with_most_jitter(poll_wait) + poll_margin);
    status_.set_replicated_index(index);
    status_.set_last_success(own_node().unix_now_ns());
    release_writes(covered_);
    is_late_ = false;
    is_idle_ = waiting_.empty();
    wait_for(is_idle_ ? traits_.pause : 0ms);
  }
  publish();
}

void replicator::fail(const m::failure& why) {
  abandon_round();
  is_outage_ = means_outage(why);
  // An attempt that began before a write says nothing about the source since then.
  release_writes(is_outage_ ? covered_ : waiting_.size());
  ++failures_;
  const bool is_denied = why.code == m::errc::forbidden;
  auto cause = m::text_of(why);
  if (is_denied)
    cause += fmt::format("; the agent token \"replication\" needs {}", traits_.permissions);
  if ((is_denied || failures_ > (means_outage(why) ? quiet_outages : quiet_failures)) &&
      is_log_due(cause))
    log::warn("replication: {} failed: {}", label(), cause);
  status_.set_last_error(own_node().unix_now_ns());
  status_.set_last_error_message(cause);
  status_.clear_pending_removals();
  is_idle_ = is_outage_ && waiting_.empty();
  if (!is_outage_)
    wait_for(retry_pauses.unreported_delay(failures_ - 1, 0));
  else
    wait_for(is_idle_ ? nanoseconds(outage_retry_pause) : 0ns);
  publish();
}

// -- writes that wait for the replica -------------------------------------------------

caf::result<m::ReplicationStatus> replicator::on_sync() {
  // A write that has succeeded shows that an outage is over.
  if (!self_->leads() || (failures_ > 0 && !is_outage_) || is_stopped() || is_late_)
    return m::ReplicationStatus();
  auto promise = self_->make_response_promise<m::ReplicationStatus>();
  waiting_.push_back({promise, now() + m::limits::replica_wait_max});
  wait_timer_->fire_at(waiting_.front().deadline);
  // A blocking query's response may predate the write, or never come if it changed nothing.
  if (std::exchange(is_idle_, false)) {
    ++round_;
    wait_for(0s);
  }
  return promise;
}

void replicator::release_writes(std::size_t count) {
  for (; count > 0; --count, waiting_.pop_front())
    waiting_.front().promise.deliver(m::ReplicationStatus());
  covered_ = 0;
  wait_timer_->fire_at(waiting_.empty() ? time_point::max() : waiting_.front().deadline);
}

void replicator::on_wait_expired() {
  m::limit_reached<"replica_wait_max">();
  is_late_ = true;
  release_writes(waiting_.size());
}

// -- the cluster ID check -------------------------------------------------------------

// This query needs no token, which a rebuilt source may not know.
void replicator::check_source() {
  const auto probe = [](const std::string& datacenter) {
    m::AclRightsQuery query;
    query.mutable_context()->set_datacenter(datacenter);
    return query;
  };
  ask(probe(settings_.destination), [this, probe](const m::AclRights& destination) {
    destination_id_ = destination.meta().cluster_id();
    ask(probe(settings_.source),
        [this](const m::AclRights& source) { read_followed_id(source.meta().cluster_id()); });
  });
}

// The record is kept beside the replica, where it survives the loss of the source.
void replicator::read_followed_id(std::uint64_t source_id) {
  if (!destination_is_upgraded())
    return on_checked(source_id, followed_id_ != 0 ? followed_id_ : source_id);
  auto query = as_server<m::ReplicationStatusQuery>(settings_.destination);
  query.set_sources_only(true);
  query.set_prefix(traits_.prefix);
  ask(std::move(query), [this, source_id](const m::ReplicationStatus& status) {
    const bool was_recorded = std::exchange(recorded_id_, 0) != 0;
    for (const auto& each : status.sources()) {
      if (each.datacenter() == settings_.source)
        recorded_id_ = each.cluster_id();
    }
    // What was followed before the destination could record it still counts.
    const auto remembered = was_recorded || followed_id_ == 0 ? source_id : followed_id_;
    if (recorded_id_ == 0 && remembered != 0)
      return record_followed_id(remembered);
    on_checked(source_id, recorded_id_);
  });
}

void replicator::record_followed_id(std::uint64_t id) {
  auto proposal = as_server<m::Propose>(settings_.destination);
  auto& set = *proposal.mutable_command()->mutable_replication_source();
  set.mutable_source()->set_datacenter(settings_.source);
  set.mutable_source()->set_cluster_id(id);
  set.set_prefix(traits_.prefix);
  ask(std::move(proposal), [this](const m::CommandResult& result) {
    if (!result.error().empty())
      return fail({m::errc::failed, result.error()});
    wait_for(traits_.pause);  // the next check reads whichever ID was recorded first
  });
}

void replicator::on_checked(std::uint64_t source_id, std::uint64_t followed_id) {
  const bool was_stopped = is_stopped();
  if (source_id != source_id_ || followed_id != followed_id_) {
    comparison_due_ = {};
    status_.clear_pending_removals();
    has_synced_ = false;
  }
  source_id_ = source_id;
  followed_id_ = followed_id;
  if (is_stopped()) {
    lag_.on_failure();
    release_writes(waiting_.size());
    if (!was_stopped) {
      status_.set_last_error(own_node().unix_now_ns());
      status_.set_last_error_message(stop_reason());
    }
    if (!was_stopped || stop_logged_at_ + log_repeat_interval <= now()) {
      stop_logged_at_ = now();
      log::error("replication: {} is stopped: {}. Once it has its data, run {}", label(),
                 stop_reason(), resume_command(settings_.source, followed_id_, source_id_));
    }
  } else if (was_stopped) {
    log::info("replication: {} resumes with cluster {}", label(), m::cluster_id_text(source_id_));
  }
  check_due_ = now() + (is_stopped() || recorded_id_ == 0 ? 0s : source_check_interval);
  publish();
  begin_round();
}

std::string replicator::stop_reason() const {
  if (involves_consul(followed_id_, source_id_))
    return fmt::format("the servers of {} have switched between Consul and troupe",
                       settings_.source);
  return fmt::format("{} was rebuilt: its cluster ID changed from {} to {}", settings_.source,
                     m::cluster_id_text(followed_id_), m::cluster_id_text(source_id_));
}

// -- reporting ------------------------------------------------------------------------

// Each new cause is logged: a denial may follow an outage.
bool replicator::is_log_due(const std::string& cause) {
  if (cause == logged_cause_ && now() < logged_at_ + log_repeat_interval)
    return false;
  logged_cause_ = cause;
  logged_at_ = now();
  return true;
}

std::string replicator::label() const {
  const auto what =
      traits_.prefix.empty() ? traits_.kind : traits_.kind + " " + m::go_quote(traits_.prefix);
  return fmt::format("{} from {} to {}", what, settings_.source, settings_.destination);
}

void replicator::publish() {
  const bool is_ok = !is_stopped() && failures_ == 0 && has_synced_;
  status_.set_kind(traits_.kind);
  status_.set_source(settings_.source);
  status_.set_destination(settings_.destination);
  status_.set_prefix(traits_.prefix);
  status_.set_state(is_stopped()    ? "stopped"
                    : failures_ > 0 ? "failing"
                    : is_ok         ? "ok"
                                    : "syncing");
  const auto lag = std::chrono::floor<std::chrono::milliseconds>(lag_.lag(now()));
  status_.set_lag_seconds(self_->leads() ? std::chrono::duration<double>(lag).count() : 0);
  status_.set_followed_cluster_id(m::cluster_id_text(followed_id_));
  status_.set_source_cluster_id(m::cluster_id_text(source_id_));
  status_.set_stop_reason(is_stopped() ? stop_reason() : std::string());
  if (!status_.has_pending_removals()) {
    status_.clear_pending_removal_names();
    status_.clear_pending_changes();
    status_.clear_pending_change_names();
  }
  on_status(status_);
  published_->store(std::make_shared<const m::ReplicatorStatus>(status_));
  for (const auto& each : gauges_) {
    const auto set = [this](gauge_metric* gauge, double value) {
      self_->leads() ? gauge->set(value) : gauge->set_unknown();
    };
    set(each.status, is_ok ? 1 : 0);
    set(each.index, static_cast<double>(status_.replicated_index()));
    set(each.lag, status_.lag_seconds());
    set(each.stopped, is_stopped() ? 1 : 0);
  }
}

replicator_actor spawn_replicator(const node_context& node, std::shared_ptr<replicator> logic) {
  return spawn_state<replicator_state>(node, std::move(logic));
}

}  // namespace troupe::actors::replication
