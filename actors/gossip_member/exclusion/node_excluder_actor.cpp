#include "actors/gossip_member/exclusion/node_excluder_actor.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/cluster_view/state_changes.hpp"
#include "actors/gossip_member/exclusion/verdict_core.hpp"
#include "actors/rpc/leader_proposal.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/command.pb.h"
#include "messages/gossip/exclusion_settings.hpp"
#include "storage/catalog/exclusion_plan.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/cluster/read_autopilot.hpp"
#include "storage/cluster/tables.hpp"
#include "storage/config_entry/topics.hpp"
#include "storage/lmdb/checked_read.hpp"
#include "storage/lmdb/environment.hpp"
#include "storage/meta.hpp"
#include "storage/prepared_query/tables.hpp"

namespace troupe::actors::gossip::exclusion {

namespace {

constexpr std::chrono::seconds retry_delay{1};
// Under constant catalog writes, planning takes at most a fifth of a thread.
constexpr int pause_per_planning_time = 4;

std::string explanation(const verdict& of) {
  // Adopted, and not confirmed yet. Any service token could have written that check.
  if (of.reports < reports_min)
    return {};
  auto text = of.observers == 0 ? std::string("its observers")
                                : fmt::format("{} of {} observers",
                                              std::min(of.reports, of.observers), of.observers);
  text += (of.hold.count() > 0 ? " got" : " get") + std::string(" no response from node ") +
          of.node + ".";
  if (of.hold.count() > 0)
    text += fmt::format(" It has failed repeatedly, so it must respond for {}s to return.",
                        of.hold / std::chrono::seconds{1});
  return "Excluded from discovery: " + text +
         " To end that now, deregister this check from the catalog.";
}

class node_excluder_state : public actor_state<node_excluder_actor> {
 public:
  static constexpr const char* name = "node_excluder";

  using actor_state::actor_state;

  node_excluder_actor::behavior_type start(const m::exclusion_options& options) {
    options_ = options;
    self_->on_leadership([this] { on_leadership(); });
    subscribe();
    if (!follow_default())
      apply_options();
    return {
        [this](const m::ObserverReport& report) { return on_report(report); },
        [this](const m::MemberEvent& event) { on_members(event); },
        [this](const m::ChangeSet& change) { on_change(change); },
        [this](const m::ExclusionSettings& settings) { on_settings(settings); },
    };
  }

 private:
  // The catalog matters only while there are reports, so its writes otherwise wake no thread.
  void subscribe() {
    const bool needs_catalog = self_->leads() && !core_.is_idle();
    if (std::exchange(follows_catalog_, needs_catalog) == needs_catalog)
      return;
    namespace topics = storage::topics;
    self_->send(node_.state_machine,
                needs_catalog
                    ? subscription_to({topics::autopilot, topics::checks, topics::services,
                                       topics::config_entries, topics::prepared_queries})
                    : subscription_to({topics::autopilot}));
  }

  // Applies the datacenter's default, and returns true, if it has changed. A failed read keeps it.
  bool follow_default() {
    const auto is_default = storage::checked_read(*node_.state, storage::excludes_nodes_by_default);
    if (!is_default || std::exchange(options_.is_default, *is_default) == *is_default)
      return false;
    apply_options();
    return true;
  }

  bool is_enabled() const { return options_.enabled.value_or(options_.is_default); }

  void apply_options() {
    self_->send(node_.pool, m::to_settings(options_));
    is_outdated_ = true;
    if (!is_enabled())
      return core_.reset();
    core_.set_timing(options_.timing);
    if (!std::exchange(was_enabled_, true))
      self_->send(node_.pool, m::SubscribeToMembers{});
  }

  void on_settings(const m::ExclusionSettings& settings) {
    const bool is_default = options_.is_default;
    options_ = m::options_in(settings);
    options_.is_default = is_default;
    apply_options();
    advance();
  }

  caf::result<m::Done> on_report(const m::ObserverReport& report) {
    if (auto enabled = check_enabled(); !enabled)
      return to_caf(enabled.error());
    const auto& nodes = report.unresponsive();
    core_.on_report(report.observer(), {report.sequence(), {nodes.begin(), nodes.end()}}, now());
    advance();
    return m::Done();
  }

  // An older leader would never remove the exclusions.
  m::result<void> check_enabled() const {
    if (!is_enabled())
      return m::failure{m::errc::failed, "exclude_unresponsive_nodes is off on the leader"};
    const auto format = storage::checked_read(*node_.state, [](const auto& txn) {
      return storage::meta_number(txn, storage::meta_rows::format);
    });
    if (!format)
      return format.error();
    if (*format <= storage::compatible_state_format)
      return m::needs_finalized_upgrade();
    return {};
  }

  void on_leadership() {
    failures_.on_success();
    core_.reset();
    publish({});
    standing_.clear();
    ended_.clear();
    must_adopt_ = true;
    is_outdated_ = true;
    advance();
  }

  void on_members(const m::MemberEvent& event) {
    const bool is_alive =
        event.kind() == m::MemberEvent::JOINED || event.kind() == m::MemberEvent::UPDATED;
    for (const auto& member : event.members())
      core_.set_member(member.name(), is_alive && member.status() == m::Member::ALIVE &&
                                          member.tags().contains(observer_tag));
  }

  void on_change(const m::ChangeSet& change) {
    follow_default();
    if (change.everything())
      standing_.clear();  // a restore is no deregistration
    is_outdated_ = is_outdated_ || change.everything() || !core_.verdicts().empty();
    advance();
  }

  void advance() {
    if (!self_->leads())
      return subscribe();
    if (!core_.is_idle() && now() >= next_decision_)
      decide();
    if (is_outdated_ && !is_waiting_ && now() >= next_plan_)
      update_catalog();
    if (!core_.is_idle())
      tick_.fire_by(next_decision_);
    if (is_outdated_ && !is_waiting_)
      tick_.fire_by(next_plan_);
    subscribe();
  }

  void decide() {
    const auto changes = core_.decide(now());
    next_decision_ = now() + decision_interval;
    for (const auto& each : changes.unresponsive)
      log::warn("exclusion: node {} is unresponsive to {} of its {} observers", each.node,
                each.reports, each.observers);
    for (const auto& node : changes.returned) {
      log::info("exclusion: node {} is no longer reported as unresponsive", node);
      for (auto* keys : {&standing_, &ended_})
        std::erase_if(*keys, [prefix = storage::check_table::of_node(node)](const auto& key) {
          return key.starts_with(prefix);
        });
    }
    is_outdated_ =
        is_outdated_ || !changes.unresponsive.empty() || !changes.returned.empty() || changes.holds;
  }

  // A new leader has yet to apply its predecessor's last writes.
  void await_state() {
    send_to_raft<m::ReadIndexReply>(
        m::ReadIndexQuery{}, [this, term = self_->term()](const auto&) { applied_term_ = term; });
  }

  storage::exclusion_plan plan_changes(const storage::transaction& txn) {
    if (core_.verdicts().empty())
      ended_.clear();
    for (const auto& key : standing_) {
      if (!txn.contains<storage::check_table>(key))
        ended_.insert(key);
    }
    std::map<std::string, std::string> nodes;
    storage::exclusion_exceptions exceptions{.ended = ended_};
    for (const auto& [position, each] : core_.verdicts()) {
      nodes.emplace(each.node, explanation(each));
      if (each.responds)
        exceptions.responding.insert(each.node);
    }
    return storage::plan_exclusions(txn, nodes, exceptions);
  }

  void update_catalog() {
    if (applied_term_ != self_->term())
      return await_state();
    follow_default();
    const auto began = now();
    auto plan = storage::checked_read(*node_.state, [&](const auto& txn) {
      if (must_adopt_ && is_enabled()) {
        for (const auto& check : storage::read_exclusions(txn))
          core_.adopt(check.node(), began);
      }
      return plan_changes(txn);
    });
    if (!plan)
      return retry_later(plan.error().detail);
    next_plan_ = now() + (now() - began) * pause_per_planning_time;
    must_adopt_ = false;
    publish(*plan);
    standing_ = std::move(plan->standing);
    // Another plan follows each write, which may conflict with a deregistration or be partial.
    is_outdated_ = !plan->changes.ops().empty();
    if (is_outdated_)
      write(std::move(plan->changes));
    else
      failures_.on_success();
  }

  void write(m::Txn changes) {
    std::vector<std::string> added;
    for (const auto& each : changes.ops()) {
      if (const auto& check = each.check().check(); each.check().verb() == "cas")
        added.push_back(storage::check_table::key(check.node(), check.check_id()));
    }
    auto proposal = leader_proposal(self_->term());
    *proposal.mutable_command()->mutable_txn() = std::move(changes);
    send_to_raft<m::CommandResult>(
        std::move(proposal), [this, added = std::move(added)](const auto& outcome) {
          if (outcome.done())
            standing_.insert(added.begin(), added.end());
          // One conflict with a deregistration is normal.
          if (std::exchange(was_refused_, !outcome.done()) && was_refused_)
            retry_later(outcome.txn().errors().empty() ? outcome.error()
                                                       : outcome.txn().errors(0).what());
        });
  }

  template <class Response, class Request, class Then>
  void send_to_raft(Request request, Then then) {
    is_waiting_ = true;
    self_->request(node_.raft_peer, caf::infinite, std::move(request))
        .then(
            [this, then](const Response& response) {
              is_waiting_ = false;
              then(response);
              advance();
            },
            [this](const caf::error& why) {
              is_waiting_ = false;
              retry_later(text_of(why));
              advance();
            });
  }

  void retry_later(const std::string& why) {
    if (self_->leads() && (applied_term_ == self_->term() || !core_.verdicts().empty())) {
      log::warn("exclusion: failed to update the catalog, will retry: {}", why);
      failures_.on_failure("Excluding unresponsive nodes", {m::errc::failed, why}, retry_delay);
    }
    next_plan_ = now() + retry_delay;
  }

  void publish(const storage::exclusion_plan& plan) {
    if (std::exchange(retained_, plan.retained) < plan.retained)
      log::warn(
          "exclusion: some instances on unresponsive nodes stay in discovery, because a service "
          "loses at most half, and never the last of a tag or subset: instances={}",
          plan.retained);
    if (!was_enabled_)
      return;
    auto& all = *node_.metrics;
    all.gauge({"exclusion.nodes", {}}, "Unresponsive nodes; 0 on followers.")
        .set(static_cast<double>(core_.verdicts().size()));
    all.gauge({"exclusion.instances.excluded", {}},
              "Otherwise healthy instances that are excluded from discovery; 0 on followers.")
        .set(static_cast<double>(plan.excluded));
    all.gauge({"exclusion.instances.retained", {}},
              "Instances on unresponsive nodes that their service cannot spare; 0 on followers.")
        .set(static_cast<double>(plan.retained));
  }

  m::exclusion_options options_;
  verdict_core core_{m::exclusion_timing{}};
  failure_streak failures_{*node_.conditions};
  std::uint64_t applied_term_ = 0;
  // Keys of checks. One that disappears was deregistered, and stays so until the verdict ends.
  std::set<std::string> standing_;
  std::set<std::string> ended_;
  std::optional<bool> follows_catalog_;  // unset: no subscription yet
  bool was_enabled_ = false;
  bool must_adopt_ = false;
  bool is_outdated_ = false;  // the catalog may differ from the verdicts
  bool is_waiting_ = false;
  bool was_refused_ = false;
  std::size_t retained_ = 0;
  time_point next_decision_;
  time_point next_plan_;
  timer tick_{*self_, [this] { advance(); }};
};

}  // namespace

node_excluder_actor start(const node_context& node, const m::exclusion_options& options) {
  return node.serve<answerer::node_excluder>(spawn_state<node_excluder_state>(node, options));
}

}  // namespace troupe::actors::gossip::exclusion
