#include "actors/session/session_keeper_actor.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>

#include "actors/cluster_view/state_changes.hpp"
#include "actors/rpc/leader_proposal.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/session/requests.hpp"
#include "actors/session/session_core.hpp"
#include "actors/session/session_validation.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/command.pb.h"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "storage/change_set.hpp"
#include "storage/lmdb/checked_read.hpp"
#include "storage/lmdb/environment.hpp"
#include "storage/session/read_session.hpp"
#include "storage/session/tables.hpp"
#include "storage/txn/read_txn.hpp"

namespace troupe::actors::session {

namespace {

// Above the hold timeout, after which the raft_peer answers a request without a leader.
constexpr std::chrono::seconds answer_margin{3};
constexpr std::chrono::seconds reload_retry_interval{1};

// 0: it has none. A text that is in the state was once accepted.
nanoseconds ttl_of(const m::Session& session) {
  const auto ttl = session.ttl().empty() ? m::result<nanoseconds>(nanoseconds{0})
                                         : m::parse_go_duration(session.ttl());
  return ttl ? *ttl : nanoseconds{0};
}

class session_keeper_state : public actor_state<session_keeper_actor> {
 public:
  static constexpr const char* name = "session_keeper";

  using actor_state::actor_state;

  session_keeper_actor::behavior_type start(const session_keeper_settings& settings) {
    settings_ = settings;
    active_ = &node_.metrics->gauge({"session_ttl.active"},
                                    "Sessions with a TTL that the leader is tracking.");
    invalidations_ = &node_.metrics->sample(
        {"session_ttl.invalidate"}, "Time to invalidate an expired session, in milliseconds.");
    renewals_ = &renewal_times(*node_.metrics);
    self_->send(node_.state_machine, subscription_to({storage::topics::session_prefix}));
    self_->on_leadership([this] { on_leadership(); });
    return {
        // From the router.
        [this](m::Propose& request) { return on_propose(request); },
        [this](const m::SessionRenew& request) { return on_renew(request.id()); },
        // From the state machine.
        [this](const m::ChangeSet& change) { on_change(change); },
    };
  }

 private:
  shared_session_core& core() const { return *settings_.core; }

  // -- on the way to the log -------------------------------------------------------

  caf::result<m::CommandResult> on_propose(m::Propose& request) {
    auto& command = *request.mutable_command();
    m::CommandResult refused;
    if (command.has_kv() && command.kv().verb() == m::KvWrite::LOCK &&
        core()->lock_is_delayed(command.kv().entry().key(), now()))
      return refused;
    if (command.has_txn() || command.has_newer_txn()) {
      const auto& txn = command.has_txn() ? command.txn() : command.newer_txn();
      add_delayed_locks(txn, *refused.mutable_txn());
      if (const auto checked = add_large_trees(txn, *refused.mutable_txn()); !checked)
        return to_caf(checked.error());
      if (!refused.txn().errors().empty())
        return refused;
    }
    if (command.has_session_create()) {
      auto& session = *command.mutable_session_create()->mutable_session();
      if (const auto ttl = session_ttl(session.ttl(), settings_.ttl_min); !ttl)
        return to_caf(ttl.error());
      if (session.id().empty())
        session.set_id(node_.new_id());
    }
    return self_->delegate(node_.raft_peer, std::move(request));
  }

  void add_delayed_locks(const m::Txn& txn, m::TxnOutcome& refused) const {
    for (int i = 0; i < txn.ops_size(); ++i) {
      const auto& op = txn.ops(i);
      if (!op.has_kv() || op.kv().verb() != "lock" ||
          !core()->lock_is_delayed(op.kv().key(), now()))
        continue;
      auto& error = *refused.add_errors();
      error.set_op_index(i);
      error.set_what("failed to lock key " + m::go_quote(op.kv().key()) + " due to lock delay");
    }
  }

  m::result<void> add_large_trees(const m::Txn& txn, m::TxnOutcome& refused) const {
    const auto reads_a_tree = [](const m::TxnOp& op) { return op.kv().verb() == "get-tree"; };
    if (std::none_of(txn.ops().begin(), txn.ops().end(), reads_a_tree))
      return {};
    const auto read = storage::checked_read(*node_.state, [&](const auto& state) {
      storage::refuse_large_trees(state, txn, refused);
      return true;
    });
    return read ? m::result<void>() : read.error();
  }

  // -- renewals --------------------------------------------------------------------

  // The round makes sure that it is the leader whose count starts anew.
  caf::result<m::Sessions> on_renew(const std::string& id) {
    core()->renew(id, now());  // it must not expire while the confirmation is pending
    m::ReadIndexQuery confirmation;
    confirmation.set_leadership_only(true);
    const auto number = ++last_renewal_;
    const auto promise = renewing_[number] = self_->make_response_promise<m::Sessions>();
    self_->request(node_.raft_peer, node_.hold_timeout + answer_margin, std::move(confirmation))
        .then(
            [this, id, number, since = now()](const m::ReadIndexReply&) {
              renewals_->add(now() - since);
              auto found = renewed(id);
              if (found && found->sessions().empty())
                confirm_absence(id, number);
              else
                end_renewal(number, std::move(found));
            },
            [this, number](const caf::error& why) { end_renewal(number, from_caf(why)); });
    return promise;
  }

  // A follower may already show a session that this server has yet to apply, as after a restore.
  // The router could not authorize the caller for it, so the sender must retry.
  void confirm_absence(const std::string& id, std::uint64_t number) {
    self_->request(node_.raft_peer, node_.hold_timeout + answer_margin, m::ReadIndexQuery{})
        .then(
            [this, id, number](const m::ReadIndexReply&) {
              auto found = renewed(id);
              if (found && !found->sessions().empty())
                found = m::failure{m::errc::no_leader, "No cluster leader",
                                   m::error_reason::state_behind};
              end_renewal(number, std::move(found));
            },
            [this, number](const caf::error& why) { end_renewal(number, from_caf(why)); });
  }

  void end_renewal(std::uint64_t number, m::result<m::Sessions> outcome) {
    auto waiting = renewing_.extract(number);
    if (waiting && outcome)
      waiting.mapped().deliver(*std::move(outcome));
    else if (waiting)
      waiting.mapped().deliver(to_caf(outcome.error()));
  }

  m::result<m::Sessions> renewed(const std::string& id) {
    if (!core()->leads())
      return m::failure{m::errc::no_leader, "No cluster leader"};
    auto stored = read_session(id);
    if (!stored)
      return stored.error();
    auto& session = *stored;
    m::Sessions found;
    if (!session)
      return found;
    const auto ttl = ttl_of(*session);
    // It may have begun in a batch that is not announced here yet.
    if (ttl > nanoseconds{0})
      core()->began({id, ttl}, now());
    if (ttl == nanoseconds{0} || core()->renew(id, now()))
      *found.add_sessions() = std::move(*session);
    schedule_tick();
    return found;
  }

  // -- what sessions there are -------------------------------------------------------

  void on_leadership() {
    failures_.on_success();
    // They may be waiting for a stalled disk, while the next leader could respond.
    while (core()->leads() && !renewing_.empty())
      end_renewal(renewing_.begin()->first, m::failure{m::errc::not_leader, ""});
    if (self_->leads())
      core()->lead({}, now());
    else
      core()->follow();
    reload();
    schedule_tick();
  }

  void on_change(const m::ChangeSet& change) {
    for (const auto& lost : change.lock_delays())
      core()->delay_lock(lost.key(), nanoseconds(lost.delay_ns()), now());
    if (change.everything())
      reload();
    else if (core()->leads())
      look_at_touched(change);
    schedule_tick();
  }

  // Topics come sorted.
  void look_at_touched(const m::ChangeSet& change) {
    constexpr auto prefix = storage::topics::session_prefix;
    auto topic = std::lower_bound(change.topics().begin(), change.topics().end(), prefix);
    for (; topic != change.topics().end() && topic->starts_with(prefix); ++topic) {
      const auto id = topic->substr(prefix.size());
      const auto stored = read_session(id);
      if (!stored)
        return reload_later(stored.error());
      const auto& session = *stored;
      const auto ttl = session ? ttl_of(*session) : nanoseconds{0};
      if (!session)
        core()->ended(id);
      else if (ttl > nanoseconds{0})
        core()->began({id, ttl}, now());
    }
  }

  void reload() {
    reload_due_ = time_point::max();
    if (!core()->leads())
      return;
    const auto stored = storage::checked_read(*node_.state, [](const auto& txn) {
      m::Sessions sessions;
      storage::read_sessions(txn, sessions);
      return sessions;
    });
    if (!stored)
      return reload_later(stored.error());
    std::vector<lifetime> all;
    for (const auto& session : stored->sessions()) {
      if (const auto ttl = ttl_of(session); ttl > nanoseconds{0})
        all.push_back({session.id(), ttl});
    }
    core()->replaced(all, now());
    failures_.on_success();
  }

  void reload_later(const m::failure& why) {
    log::error("sessions: failed to read sessions, will retry: {}", why.detail);
    failures_.on_failure("Reading sessions", why, reload_retry_interval);
    reload_due_ = std::min(reload_due_, now() + reload_retry_interval);
  }

  m::result<std::optional<m::Session>> read_session(const std::string& id) const {
    return storage::checked_read(*node_.state,
                                 [&](const auto& txn) { return storage::find_session(txn, id); });
  }

  // -- time ------------------------------------------------------------------------

  void on_tick() {
    if (reload_due_ <= now())
      reload();
    core()->forget_past_delays(now());
    for (const auto& id : core()->take_expired(now()))
      destroy(id);
    schedule_tick();
  }

  void destroy(const std::string& id) {
    auto proposal = leader_proposal(self_->term());  // another leader may have renewed it since
    auto& command = *proposal.mutable_command()->mutable_session_destroy();
    command.set_id(id);
    command.set_is_expired(true);
    self_->request(node_.raft_peer, node_.hold_timeout + answer_margin, std::move(proposal))
        .then(
            [this, id, since = now()](const m::CommandResult&) {
              invalidations_->add(now() - since);
              failures_.on_success();
              core()->ended(id);
              schedule_tick();
            },
            [this, id](const caf::error& why) {
              log::warn("sessions: failed to invalidate expired session {}, will retry: {}", id,
                        text_of(why));
              core()->end_failed(id, now());
              if (core()->leads())
                failures_.on_failure("Invalidating expired sessions", from_caf(why),
                                     m::limits::session_destroy_retry_max);
              schedule_tick();
            });
  }

  void schedule_tick() {
    active_->set(static_cast<double>(core()->counted()));
    if (const auto next = core()->next_deadline())
      tick_.fire_by(*next);
    tick_.fire_by(reload_due_);
  }

  session_keeper_settings settings_;
  gauge_metric* active_ = nullptr;
  sample_metric* invalidations_ = nullptr;
  sample_metric* renewals_ = nullptr;
  std::map<std::uint64_t, caf::typed_response_promise<m::Sessions>> renewing_;
  std::uint64_t last_renewal_ = 0;
  failure_streak failures_{*node_.conditions};
  time_point reload_due_ = time_point::max();  // after a failed read
  timer tick_{*self_, [this] { on_tick(); }};
};

}  // namespace

sample_metric& renewal_times(metrics_registry& metrics) {
  return metrics.sample({"session.renew"}, "Time to renew a session, in milliseconds.");
}

session_keeper_actor start(const node_context& node, const session_keeper_settings& settings) {
  return node.serve<answerer::session_keeper>(
      settings.threads == nullptr
          ? spawn_state<session_keeper_state>(node, settings)
          : spawn_state_on<session_keeper_state>(*settings.threads, node, settings));
}

}  // namespace troupe::actors::session
