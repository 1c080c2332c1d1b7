#include "actors/cluster/leader/leader_duties_actor.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/cluster/leader/acl_duty.hpp"
#include "actors/cluster/leader/bootstrap_queue.hpp"
#include "actors/cluster/leader/tombstone_timetable.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/cluster_view/state_changes.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/mesh/ca/root_review.hpp"
#include "actors/rpc/leader_proposal.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/backoff.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/limits.hpp"

namespace troupe::actors {

namespace {

constexpr auto request_margin = std::chrono::seconds{3};

class leader_duties_state : public actor_state<leader_duties_actor> {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr const char* name = "leader_duties";

  using actor_state::actor_state;

  leader_duties_actor::behavior_type start(leader_duties_settings settings) {
    settings_ = std::move(settings);
    members_.emplace(settings_.members, settings_.self, now());
    self_->on_leadership([this] { on_leadership(); });
    if (node_.pool)
      self_->send(node_.pool, m::SubscribeToMembers{});
    if (node_.state_machine)
      self_->send(node_.state_machine, subscription_to_everything());
    return {
        // From the gossip_member.
        [this](const m::MemberEvent& event) { on_member_event(event); },
        // From the state machine.
        [this](const m::ChangeSet&) {
          if (self_->leads())  // a follower's state is also replaced when it only catches up
            members_->on_restore(now());
          begin_anew();
        },
        // From the node.
        [this](const reloaded_duties& reloaded) {
          reloaded_ = reloaded;
          run_what_is_due();
        },
    };
  }

 private:
  friend class acl_duty<leader_duties_state>;

  struct duty {
    time_point due = time_point::max();
    failure_streak failures = {};
    bool under_way = false;
  };

  void on_leadership() {
    acls_.on_new_term();
    begin_anew();
  }

  void begin_anew() {
    self_->discard_term_work();  // a restore begins no new term
    timetable_ = {};
    const auto due = self_->leads() ? now() : time_point::max();
    members_->stop();
    member_retry_ = {};
    member_round_ = tombstones_ = {.due = due};
    authority_ = {.due = settings_.connect_enabled ? due : time_point::max()};
    access_ = {.due = settings_.access_control ? due : time_point::max()};
    queue_bootstrap_entries();
    acls_.restart();
    authority_configured_ = authority_waits_ = false;
    run_what_is_due();
  }

  void queue_bootstrap_entries() {
    std::vector<m::ConfigEntry> entries;
    for (const auto& entry : settings_.bootstrap_entries)
      entries.push_back(*entry);
    bootstrap_ = bootstrap_queue(std::move(entries));
    entries_ = {.due = bootstrap_.empty() ? time_point::max() : now()};
  }

  // Not during an attempt, whose responses refer to the queue.
  void adopt_reload() {
    if (entries_.under_way || !reloaded_)
      return;
    const auto reloaded = std::exchange(reloaded_, std::nullopt);
    members_->set_self(reloaded->self);
    settings_.bootstrap_entries = reloaded->bootstrap_entries;
    queue_bootstrap_entries();
  }

  void on_member_event(const m::MemberEvent& event) {
    members_->take(event, now());
    // An event without members means that other servers are foreign now, or that a Consul client's
    // verdict has changed.
    if (self_->leads())
      member_round_.due = std::min(member_round_.due,
                                   event.members().empty() ? now() : members_->next_round(now()));
    run_what_is_due();
  }

  void run_what_is_due() {
    if (!self_->leads())
      return;
    adopt_reload();
    if (begin(member_round_))
      begin_member_round();
    reconcile_members();
    if (begin(entries_))
      bootstrap_next_entry();
    if (begin(authority_))
      ensure_authority();
    if (begin(tombstones_))
      look_at_tombstones();
    if (begin(access_))
      acls_.step();
    schedule_tick();
  }

  bool begin(duty& what) {
    if (what.under_way || what.due > now())
      return false;
    what.under_way = true;
    return true;
  }

  // `next`: when it is due again; max(): never under this leadership.
  void done(duty& what, time_point next) {
    what = {.due = next};
    run_what_is_due();
  }

  void failed(duty& what, const char* name_of_duty, const caf::error& why) {
    delay(what, name_of_duty, why);
    run_what_is_due();
  }

  void delay(duty& what, const char* name_of_duty, const caf::error& why) {
    log::warn("leader: {}, will retry: {}", name_of_duty, text_of(why));
    retry_later(what, fmt::format("{}: {}", name_of_duty, text_of(why)));
  }

  void retry_later(duty& what, std::string why) {
    what.under_way = false;
    what.due =
        now() + backoff{settings_.retry_min, settings_.retry_max, 0}.delay(
                    what.failures, "A task of the leader", {m::errc::failed, std::move(why)}, 0);
  }

  // Asks, and goes on only under the leadership that asked.
  template <class Answer, class Target, class Request, class Then, class Otherwise>
  void ask(const Target& target, Request query, Then then, Otherwise otherwise) {
    self_->request(target, node_.timeout_after_hold(request_margin), as_this_node(std::move(query)))
        .then(self_->in_term([then](const Answer& answer) { then(answer); }),
              self_->in_term([otherwise](const caf::error& why) { otherwise(why); }));
  }

  template <class Then, class Otherwise>
  void propose(m::Command command, Then then, Otherwise otherwise) {
    auto proposal = leader_proposal(self_->term());
    *proposal.mutable_command() = std::move(command);
    ask<m::CommandResult>(
        node_.router, std::move(proposal),
        [then, otherwise](const m::CommandResult& outcome) {
          if (outcome.error().empty())
            then(outcome);
          else
            otherwise(to_caf({m::errc::failed, outcome.error()}));
        },
        otherwise);
  }

  // -- members -----------------------------------------------------------------

  // The response also shows that this leader has applied its predecessors' writes, so from then on
  // its state may be read directly.
  void begin_member_round() {
    m::ChecksInStateQuery query;
    query.set_state("any");
    query.set_check_id(std::string(m::serf_health_id));
    ask<m::HealthChecks>(
        node_.router, std::move(query),
        [this](const m::HealthChecks& checks) {
          members_->begin_round(checks);
          done(member_round_,
               std::min(now() + settings_.reconcile_interval, members_->next_round(now())));
        },
        [this](const caf::error& why) {
          failed(member_round_, "failed to read the catalog", why);
        });
  }

  void reconcile_members() {
    if (member_retry_.due <= now()) {
      member_retry_.due = time_point::max();
      members_->retry_failures();
    }
    if (members_->next_due() <= now())
      propose_member_updates();
    if (!members_->has_failures())
      member_retry_ = {};
  }

  void propose_member_updates() {
    const auto catalog = storage::read_transaction::open(*node_.state);
    if (!catalog) {
      members_->stop();
      return delay(member_round_, "failed to read the catalog", to_caf(catalog.error()));
    }
    for (auto& update : members_->next(*catalog, now()))
      propose_steps(std::make_shared<const member_update>(std::move(update)), 0);
    if (const auto& unreadable = catalog->failed())
      retry_members(to_caf(*unreadable));
  }

  void retry_members(const caf::error& why) {
    if (member_retry_.due == time_point::max())  // else it joins the next retry
      delay(member_retry_, "failed to reconcile a member with the catalog", why);
  }

  void propose_steps(const std::shared_ptr<const member_update>& update, std::size_t next) {
    if (next == update->steps.size()) {
      members_->on_outcome(update->name, true);
      return run_what_is_due();
    }
    propose(
        update->steps[next],
        [this, update, next](const m::CommandResult&) { propose_steps(update, next + 1); },
        [this, update](const caf::error& why) {
          members_->on_outcome(update->name, false);
          retry_members(why);
          run_what_is_due();
        });
  }

  // -- config_entries.bootstrap ---------------------------------------------------

  void bootstrap_next_entry() {
    const auto* entry = bootstrap_.current();
    if (entry == nullptr)
      return end_bootstrap_attempt();
    m::ConfigEntriesQuery query;
    query.set_kind(m::config_entries::kind_of(*entry));
    query.set_name(m::config_entries::name_of(*entry));
    ask<m::ConfigEntries>(
        node_.router, std::move(query),
        [this](const m::ConfigEntries& found) {
          if (found.entries().empty())
            return create_bootstrap_entry();
          bootstrap_entry_exists();
        },
        [this](const caf::error& why) { bootstrap_entry_failed(why); });
  }

  void create_bootstrap_entry() {
    m::Command command;
    auto& set = *command.mutable_config_entry_set();
    *set.mutable_entry() = *bootstrap_.current();
    set.set_cas(0);              // an operator's write since the read wins
    set.set_check_chains(true);  // a server's own writes go unchecked otherwise
    propose(
        std::move(command), [this](const m::CommandResult&) { bootstrap_entry_exists(); },
        [this](const caf::error& why) { bootstrap_entry_failed(why); });
  }

  void bootstrap_entry_exists() {
    bootstrap_.on_exists();
    bootstrap_next_entry();
  }

  void bootstrap_entry_failed(const caf::error& why) {
    bootstrap_.on_failed(text_of(why));
    bootstrap_next_entry();
  }

  void end_bootstrap_attempt() {
    for (const auto& line : bootstrap_.failures())
      log::error("leader: config_entries.bootstrap: failed to create {}", line);
    if (authority_waits_ && bootstrap_.has_restrictions())
      log::error(
          "leader: the CA is not initialized until the mesh and service-intentions entries of "
          "config_entries.bootstrap exist");
    else if (std::exchange(authority_waits_, false))
      authority_.due = now();
    bootstrap_.restart();
    if (bootstrap_.empty())
      return done(entries_, time_point::max());
    retry_later(entries_, "config_entries.bootstrap: an entry cannot be created");
    run_what_is_due();
  }

  // -- the certificate authority --------------------------------------------------

  void ensure_authority() {
    ask<m::CaRoots>(
        node_.router, m::CaRootsQuery{},
        [this](const m::CaRoots& roots) {
          if (!roots.active_root_id().empty())
            return maintain_roots(roots);
          // With a certificate a service could connect where a bootstrap intention denies it.
          authority_waits_ = bootstrap_.has_restrictions();
          if (authority_waits_)
            done(authority_, now() + settings_.roots_interval);
          else
            make_authority();
        },
        [this](const caf::error& why) { failed(authority_, "failed to read the CA state", why); });
  }

  std::optional<m::CaRootSet> local_ca() const {
    return settings_.local_ca ? settings_.local_ca() : std::nullopt;
  }

  // A federated secondary begins with the intermediate that the primary gave its first server.
  void make_authority() {
    const auto local = local_ca();
    auto root = local && !m::certificates::has_expired(local->root(), unix_now_s())
                    ? m::result<m::CaRootSet>(*local)
                    : m::certificates::first_root(settings_.ca_settings, settings_.ca_cluster_id,
                                                  unix_now_s());
    if (!root) {
      log::warn("leader: ignoring connect.ca_config and initializing the CA with defaults: {}",
                root.error().detail);
      root = m::certificates::first_root({}, settings_.ca_cluster_id, unix_now_s());
    }
    if (!root) {
      failed(authority_, "failed to initialize the CA", to_caf(root.error()));
      return;
    }
    m::Command command;
    *command.mutable_ca_root() = *std::move(root);
    propose(
        std::move(command), [this](const m::CommandResult&) { configure_authority(); },
        [this](const caf::error& why) { failed(authority_, "failed to initialize the CA", why); });
  }

  void maintain_roots(const m::CaRoots& roots) {
    auto change = review_roots(roots, local_ca(),
                               {settings_.signs_nodes, settings_.is_secondary, unix_now_s()});
    if (!change) {
      if (const auto notice = expiry_.due(roots, unix_now_s()); notice && notice->expired)
        log::error("connect.ca: {}", notice->text);
      else if (notice)
        log::warn("connect.ca: {}", notice->text);
      return configure_authority();
    }
    ask<m::CaConfigured>(
        node_.router, std::move(change->request),
        [this, outcome = change->outcome](const m::CaConfigured&) {
          log::info("connect.ca: {}", outcome);
          configure_authority();
        },
        [this](const caf::error& why) {
          failed(authority_, "failed to update the CA roots", why);
        });
  }

  // What the configuration's file says, unless somebody has said something since.
  void configure_authority() {
    const auto looked_at = [this] {
      authority_configured_ = true;
      done(authority_, now() + settings_.roots_interval);
    };
    if (authority_configured_ || settings_.ca_settings.ByteSizeLong() == 0)
      return looked_at();
    auto configure = as_this_node<m::CaConfigure>();
    configure.set_only_first(true);
    *configure.mutable_wanted()->mutable_config() = settings_.ca_settings;
    ask<m::CaConfigured>(
        node_.router, std::move(configure), [looked_at](const m::CaConfigured&) { looked_at(); },
        [this, looked_at](const caf::error& why) {
          if (from_caf(why).code != m::errc::failed)
            return failed(authority_, "connect.ca_config", why);
          log::warn("leader: connect.ca_config: {}", text_of(why));  // it would be refused again
          looked_at();
        });
  }

  // -- tombstones ------------------------------------------------------------------

  void look_at_tombstones() {
    ask<m::RaftStatus>(
        node_.raft_peer, m::RaftStatusQuery{},
        [this](const m::RaftStatus& status) { reap_tombstones(status.applied_index()); },
        [this](const caf::error& why) {
          failed(tombstones_, "failed to read the applied index", why);
        });
  }

  void reap_tombstones(std::uint64_t applied_index) {
    timetable_.note(applied_index, now());
    const auto up_to = timetable_.due(now());
    if (!up_to) {
      done(tombstones_, now() + settings_.tombstone_interval);
      return;
    }
    m::Command command;
    command.mutable_reap_tombstones()->set_up_to_index(*up_to);
    propose(
        std::move(command),
        [this](const m::CommandResult& outcome) {
          timetable_.on_reaped(outcome.index());
          done(tombstones_, now() + settings_.tombstone_interval);
        },
        // The next round covers what this one did not.
        [this](const caf::error& why) { failed(tombstones_, "failed to reap tombstones", why); });
  }

  // -- time ----------------------------------------------------------------------

  std::int64_t unix_now_s() const { return node_.unix_now_ns() / 1'000'000'000; }

  void schedule_tick() {
    auto next = members_->next_due();
    for (const auto* what :
         {&member_round_, &member_retry_, &authority_, &tombstones_, &access_, &entries_}) {
      if (!what->under_way)
        next = std::min(next, what->due);
    }
    tick_.fire_by(next);
  }

  leader_duties_settings settings_;
  std::optional<reloaded_duties> reloaded_;  // not adopted yet

  duty member_round_;
  duty member_retry_;
  duty authority_;
  duty tombstones_;
  duty access_;
  duty entries_;
  bootstrap_queue bootstrap_;
  bool authority_waits_ = false;  // for bootstrap entries
  acl_duty<leader_duties_state> acls_{this};
  bool authority_configured_ = false;
  expiry_announcer expiry_;
  std::optional<member_reconciler> members_;
  tombstone_timetable timetable_;
  timer tick_{*self_, [this] { run_what_is_due(); }};
};

}  // namespace

leader_duties_actor start_leader_duties(const node_context& node, leader_duties_settings settings) {
  return node.own(spawn_state<leader_duties_state>(node, std::move(settings)));
}

}  // namespace troupe::actors
