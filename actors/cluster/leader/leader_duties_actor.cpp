#include "actors/cluster/leader/leader_duties_actor.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/ca/requests.hpp"
#include "actors/ca/root_review.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/cluster/leader/acl_duty.hpp"
#include "actors/cluster/leader/bootstrap_queue.hpp"
#include "actors/cluster/leader/member_reconcile.hpp"
#include "actors/cluster/leader/node_names.hpp"
#include "actors/cluster/leader/tombstone_timetable.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/backoff.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/hold_timeout.hpp"
#include "actors/runtime/next_tick.hpp"
#include "actors/runtime/own_request.hpp"
#include "actors/runtime/spawn_metered.hpp"
#include "actors/runtime/state_changes.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/node_rows.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/limits.hpp"

namespace troupe::actors {

namespace {

constexpr auto request_margin = std::chrono::seconds{3};

// Members looked at side by side; the catalog answers each in well under a millisecond.
constexpr std::size_t members_under_way_max = 16;

class leader_duties_state {
 public:
  using pointer = leader_duties_actor::stateful_pointer<leader_duties_state>;
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr const char* name = "leader_duties";

  explicit leader_duties_state(pointer self) : self_(self) {}

  leader_duties_actor::behavior_type start(leader_duties_settings settings,
                                           leader_duties_needs needs) {
    settings_ = std::move(settings);
    needs_ = std::move(needs);
    heard_.emplace(settings_.hearing, settings_.self.node(), now());
    self_->send(needs_.raft_peer, m::SubscribeToLeadership{});
    if (needs_.pool)
      self_->send(needs_.pool, m::SubscribeToMembers{});
    if (needs_.state_machine)
      self_->send(needs_.state_machine, subscription_to_everything());
    return {
        // From the raft_peer.
        [this](const m::LeadershipChanged& change) { on_leadership(change); },
        // From the gossip_member.
        [this](const m::MemberEvent& event) { on_member_event(event); },
        // From the state machine.
        [this](const m::ChangeSet&) {
          if (leads_)  // a follower's state is also replaced when it only catches up
            heard_->on_restore(now());
          begin_anew();
        },
        // From its own timer.
        [this](const m::DutyTick&) { on_tick(); },
    };
  }

 private:
  friend class acl_duty<leader_duties_state>;

  struct duty {
    time_point due = time_point::max();
    failure_streak failures = {};
    bool under_way = false;
  };
  // Members being brought into the catalog.
  struct round {
    std::vector<m::Member> members;
    node_names names = {};
    std::size_t next = 0;
    std::size_t under_way = 0;
    bool failed = false;
  };

  void on_leadership(const m::LeadershipChanged& change) {
    const bool same = change.is_leader() == leads_ && change.term() == term_;
    if (same)
      return;
    term_ = change.term();
    leads_ = change.is_leader();
    acls_.on_new_term();
    begin_anew();
  }

  void begin_anew() {
    // Answers to what an earlier leadership asked no longer count.
    ++leadership_;
    timetable_ = {};
    const auto due = leads_ ? now() : time_point::max();
    members_ = tombstones_ = {.due = due};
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
    const auto reloaded = needs_.reloaded->load();
    if (entries_.under_way || std::exchange(adopted_, reloaded) == reloaded)
      return;
    settings_.self = reloaded->self;
    settings_.bootstrap_entries = reloaded->bootstrap_entries;
    queue_bootstrap_entries();
    // A round may have written this node's old metadata back.
    members_changed_ = members_.under_way;
    members_.due = now();
  }

  void on_member_event(const m::MemberEvent& event) {
    heard_->take(event, now());
    for (const auto& member : event.members()) {
      if (heard_->is_present(member.name()))
        removed_.erase(member.name());
    }
    members_changed_ = members_changed_ || members_.under_way;
    members_.due = now();
    run_what_is_due();
  }

  void on_tick() {
    tick_.came(now());
    run_what_is_due();
  }

  void run_what_is_due() {
    if (!leads_)
      return;
    adopt_reload();
    if (begin(members_))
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
    log::warn("leader: {}, will retry: {}", name_of_duty, text_of(why));
    retry_later(what, fmt::format("{}: {}", name_of_duty, text_of(why)));
  }

  void retry_later(duty& what, std::string why) {
    what.under_way = false;
    what.due =
        now() + backoff{settings_.retry_min, settings_.retry_max, 0}.delay(
                    what.failures, "A task of the leader", {m::errc::failed, std::move(why)}, 0);
    run_what_is_due();
  }

  // Asks, and goes on only under the leadership that asked.
  template <class Answer, class Target, class Request, class Then, class Otherwise>
  void ask(const Target& target, Request query, Then then, Otherwise otherwise) {
    self_->request(target, timeout_after_hold(request_margin), as_this_node(std::move(query)))
        .then(
            [this, asked_in = leadership_, then](const Answer& answer) {
              if (asked_in == leadership_)
                then(answer);
            },
            [this, asked_in = leadership_, otherwise](const caf::error& why) {
              if (asked_in == leadership_)
                otherwise(why);
            });
  }

  template <class Then, class Otherwise>
  void propose(m::Command command, Then then, Otherwise otherwise) {
    m::Propose proposal;
    *proposal.mutable_command() = std::move(command);
    ask<m::CommandResult>(
        needs_.router, std::move(proposal),
        [then, otherwise](const m::CommandResult& outcome) {
          if (outcome.error().empty())
            then(outcome);
          else
            otherwise(to_caf({m::errc::failed, outcome.error()}));
        },
        otherwise);
  }

  // -- members -----------------------------------------------------------------

  void reconcile_members() {
    ask<m::Members>(
        needs_.agent_self, m::MembersQuery{},
        [this](const m::Members& answer) {
          round_ = {.members = {answer.members().begin(), answer.members().end()}};
          round_.names = node_names(round_.members);
          for (auto& member : round_.members) {
            if (is_foreign(member))  // or discovery would list it as a server
              member.set_status(m::Member::LEFT);
          }
          if (settings_.keeps_saved_health)
            next_members();
          else
            add_forgotten();
        },
        [this](const caf::error& why) { failed(members_, "failed to list gossip members", why); });
  }

  bool is_foreign(const m::Member& member) const {
    return settings_.is_foreign && settings_.is_foreign(member.name());
  }

  // Whoever has a serfHealth was a member, also if the pool does not know it any more.
  void add_forgotten() {
    m::ChecksInStateQuery query;
    query.set_state("any");
    query.set_check_id(std::string(m::serf_health_id));
    ask<m::HealthChecks>(
        needs_.router, std::move(query),
        [this](const m::HealthChecks& checks) {
          for (const auto& forgotten : forgotten_members(round_.members, checks))
            add_forgotten_member(forgotten);
          next_members();
        },
        [this](const caf::error& why) { failed(members_, "failed to read the catalog", why); });
  }

  void add_forgotten_member(const std::string& node) {
    switch (heard_->of(node, now())) {
      case hearsay::gone:
        round_.members.push_back(left_member(node));
        break;
      case hearsay::failed:
        round_.members.push_back(silent_member(node));
        break;
      case hearsay::present:  // since the pool was asked; the next round has it
      case hearsay::too_early:
        break;
    }
  }

  void next_members() {
    while (round_.next < round_.members.size() && round_.under_way < members_under_way_max) {
      ++round_.under_way;
      read_services(round_.members[round_.next++]);
    }
    if (round_.under_way > 0)
      return;
    if (round_.failed)
      failed(members_, "failed to reconcile a member with the catalog", last_error_);
    else
      done(members_, std::exchange(members_changed_, false)
                         ? now()
                         : std::min({now() + settings_.reconcile_interval,
                                     heard_->next_change(now()), end_of_removal_pauses()}));
  }

  void member_ended() {
    --round_.under_way;
    next_members();
  }

  void member_failed(const caf::error& why) {
    round_.failed = true;
    last_error_ = why;
    member_ended();
  }

  void read_services(const m::Member& member) {
    m::NodeServicesQuery query;
    query.set_node(member.name());
    ask<m::NodeServices>(
        needs_.router, std::move(query),
        [this, member](const m::NodeServices& services) {
          read_checks(member,
                      m::is_of_node(services, member.name()) ? services : m::NodeServices());
        },
        [this](const caf::error& why) { member_failed(why); });
  }

  void read_checks(const m::Member& member, const m::NodeServices& services) {
    m::NodeChecksQuery query;
    query.set_node(member.name());
    ask<m::HealthChecks>(
        needs_.router, std::move(query),
        [this, member, services](const m::HealthChecks& checks) {
          bring_in_line(member, {services, checks});
        },
        [this](const caf::error& why) { member_failed(why); });
  }

  void bring_in_line(const m::Member& member, const member_rows& rows) {
    // Who left may have come back since the pool was asked.
    const bool is_back = member.status() == m::Member::LEFT && heard_->is_present(member.name()) &&
                         !is_foreign(member);
    if (is_back || round_.names.has_another(member, rows))
      return member_ended();
    auto steps = reconcile_steps(member, rows, settings_.self);
    if (steps.empty() || (member.status() == m::Member::LEFT && !may_remove(member.name())))
      return member_ended();
    propose_steps(steps, 0);
  }

  bool may_remove(const std::string& node) {
    const auto [last, is_first] = removed_.try_emplace(node, now());
    if (is_first || last->second + settings_.removal_pause <= now()) {
      last->second = now();
      return true;
    }
    return false;
  }

  time_point end_of_removal_pauses() {
    auto first = time_point::max();
    std::erase_if(removed_, [&](const auto& each) {
      const auto end = each.second + settings_.removal_pause;
      if (end > now())
        first = std::min(first, end);
      return end <= now();
    });
    return first;
  }

  void propose_steps(const std::vector<m::Command>& steps, std::size_t next) {
    if (next == steps.size())
      return member_ended();
    propose(
        steps[next],
        [this, steps, next](const m::CommandResult&) { propose_steps(steps, next + 1); },
        [this](const caf::error& why) { member_failed(why); });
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
        needs_.router, std::move(query),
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
      done(entries_, time_point::max());
    else
      retry_later(entries_, "config_entries.bootstrap: an entry cannot be created");
  }

  // -- the certificate authority --------------------------------------------------

  void ensure_authority() {
    ask<m::CaRoots>(
        needs_.router, m::CaRootsQuery{},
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
    return needs_.local_ca ? needs_.local_ca() : std::nullopt;
  }

  // A federated secondary begins with the intermediate that the primary gave its first server.
  void make_authority() {
    const auto local = local_ca();
    auto root = local && !m::certificates::has_expired(local->root(), needs_.unix_now_s())
                    ? m::result<m::CaRootSet>(*local)
                    : m::certificates::first_root(settings_.ca_settings, settings_.ca_cluster_id,
                                                  needs_.unix_now_s());
    if (!root) {
      log::warn("leader: ignoring connect.ca_config and initializing the CA with defaults: {}",
                root.error().detail);
      root = m::certificates::first_root({}, settings_.ca_cluster_id, needs_.unix_now_s());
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
    auto change = review_roots(
        roots, local_ca(), {settings_.signs_nodes, settings_.is_secondary, needs_.unix_now_s()});
    if (!change) {
      if (const auto notice = expiry_.due(roots, needs_.unix_now_s()); notice && notice->expired)
        log::error("connect.ca: {}", notice->text);
      else if (notice)
        log::warn("connect.ca: {}", notice->text);
      return configure_authority();
    }
    ask<m::CaConfigured>(
        needs_.router, std::move(change->request),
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
        needs_.router, std::move(configure), [looked_at](const m::CaConfigured&) { looked_at(); },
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
        needs_.raft_peer, m::RaftStatusQuery{},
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

  time_point now() const { return self_->clock().now(); }

  void schedule_tick() {
    auto next = time_point::max();
    for (const auto* what : {&members_, &authority_, &tombstones_, &access_, &entries_}) {
      if (!what->under_way)
        next = std::min(next, what->due);
    }
    tick_.send_at(self_, next);
  }

  pointer self_;
  leader_duties_settings settings_;
  leader_duties_needs needs_;
  std::shared_ptr<const reloaded_duties> adopted_;
  bool leads_ = false;
  std::uint64_t term_ = 0;
  std::uint64_t leadership_ = 0;  // counts its changes
  bool members_changed_ = false;  // since the round under way asked who is there
  duty members_;
  duty authority_;
  duty tombstones_;
  duty access_;
  duty entries_;
  bootstrap_queue bootstrap_;
  bool authority_waits_ = false;  // for bootstrap entries
  acl_duty<leader_duties_state> acls_{this};
  bool authority_configured_ = false;
  expiry_announcer expiry_;
  round round_;
  std::map<std::string, time_point> removed_;  // who left, and when that was written
  std::optional<heard_members> heard_;
  caf::error last_error_;
  tombstone_timetable timetable_;
  next_tick<m::DutyTick> tick_;
};

}  // namespace

leader_duties_actor spawn_leader_duties(caf::actor_system& system, leader_duties_settings settings,
                                        leader_duties_needs needs) {
  return spawn_metered(system, [settings = std::move(settings), needs = std::move(needs)](
                                   leader_duties_state::pointer self) mutable {
    return self->state.start(std::move(settings), std::move(needs));
  });
}

}  // namespace troupe::actors
