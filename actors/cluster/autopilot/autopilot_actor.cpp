#include "actors/cluster/autopilot/autopilot_actor.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/autopilot/autopilot_core.hpp"
#include "actors/cluster/autopilot/server_members.hpp"
#include "actors/cluster/autopilot/state_check_core.hpp"
#include "actors/cluster/condition_kinds.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/cluster/upgrade/upgrade_survey.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/session/requests.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limits.hpp"

namespace troupe::actors::autopilot {

namespace {

using messages::errc;

// A server that is slower than this is not healthy.
constexpr auto answer_timeout = std::chrono::seconds(1);
constexpr auto round_interval = std::chrono::seconds(2);

class autopilot_state : public actor_state<autopilot_actor> {
 public:
  static constexpr const char* name = "autopilot";

  using actor_state::actor_state;

  autopilot_actor::behavior_type start(autopilot_settings settings) {
    settings_ = std::move(settings);
    rules_ = settings_.first;
    healthy_ = &node_.metrics->gauge(
        {"autopilot.healthy"}, "1 if all servers are healthy, else 0. Every server reports it.");
    failure_tolerance_ = &node_.metrics->gauge(
        {"autopilot.failure_tolerance"},
        "Servers that can fail without loss of quorum. Every server reports it.");
    comparisons_ = &node_.metrics->counter({"raft.state_check.compared"},
                                           "State hash comparisons run by this leader.");
    divergences_ = &node_.metrics->counter({"raft.state_check.diverged"},
                                           "Servers whose state hash differed in a comparison.");
    healthy_->set_unknown();
    failure_tolerance_->set_unknown();
    self_->on_leadership([this] { on_leadership(); });
    self_->every(round_interval, [this] { on_tick(); });
    return {
        // From the router.
        [this](const m::AutopilotStateQuery&) { return on_state_query(); },
        [this](const m::RaftServersQuery&) { return on_servers_query(); },
        [this](const m::UpgradeStatusQuery&) { return survey_versions(self_); },
        [this](const m::OperateRaft& request) { return on_operation(request); },
    };
  }

 private:
  using state_promise = caf::typed_response_promise<m::AutopilotState>;
  // A look at all servers; done once nobody's answer is missing.
  struct round {
    judged_facts facts;
    std::size_t missing = 0;
  };

  void on_leadership() {
    core_.forget();
    checks_.emplace(settings_.state_check_interval, now());
    state_.reset();
    round_.reset();
    fail_waiting();
    begin_round();
  }

  void on_tick() {
    if (!round_)
      begin_round();
  }

  // -- a round: the configuration, Raft, the pool, every server ------------------------

  // Goes on only under the leadership that asked.
  template <class Answer, class Target, class Request, class Then>
  void ask(const Target& target, Request request, Then then) {
    self_->request(target, node_.timeout_after_hold(), std::move(request))
        .then(self_->in_term([then](Answer& answer) { then(answer); }),
              self_->in_term([this](const caf::error&) { end_round(); }));
  }

  // A follower runs rounds too, but only for the metrics.
  void begin_round() {
    round_ = std::make_shared<round>();
    auto query = as_this_node<m::AutopilotConfigurationQuery>();
    // After its first round a leader's state is current, and it must not wait for a stalled disk.
    if (!self_->leads() || state_)
      query.mutable_options()->set_consistency(m::STALE);
    ask<m::AutopilotConfigurations>(settings_.reader, std::move(query),
                                    [this](m::AutopilotConfigurations& all) {
                                      if (!all.configurations().empty())
                                        rules_ = all.configurations(0);
                                      else if (self_->leads())
                                        return write_first_rules();
                                      look_at_raft();
                                    });
  }

  void write_first_rules() {
    auto proposal = as_this_node<m::Propose>();
    auto& set = *proposal.mutable_command()->mutable_autopilot();
    *set.mutable_configuration() = settings_.first;
    set.set_only_first(true);
    ask<m::CommandResult>(node_.raft_peer, std::move(proposal),
                          [this](const m::CommandResult&) { look_at_raft(); });
  }

  void look_at_raft() {
    ask<m::RaftStatus>(node_.raft_peer, as_this_node<m::RaftStatusQuery>(),
                       [this](m::RaftStatus& status) {
                         round_->facts.leader = std::move(status);
                         for (const auto& server : round_->facts.leader.configuration().servers()) {
                           server_facts one;
                           one.server = server;
                           round_->facts.servers.push_back(std::move(one));
                         }
                         look_at_pool();
                       });
  }

  void look_at_pool() {
    ask<m::Members>(node_.pool, pool_servers_query{}, [this](const m::Members& members) {
      add_members(members, round_->facts.servers);
      ask_servers();
    });
  }

  void ask_servers() {
    // The last answer ends the round, and may come before this returns.
    const auto all = round_;
    all->missing = all->facts.servers.size();
    if (all->missing == 0)
      return end_round();
    for (auto& one : all->facts.servers) {
      const auto& id = one.server.id();
      const auto peer = id == node_.id ? std::nullopt : node_.find_server(id);
      if (id == node_.id)
        one.raft = all->facts.leader;
      if (!peer) {
        server_answered(all);
        continue;
      }
      self_->request(*peer, answer_timeout, as_this_node<m::RaftStatusQuery>())
          .then(
              [this, &one, all](m::RaftStatus& status) {
                one.raft = std::move(status);
                server_answered(all);
              },
              [this, all](const caf::error&) { server_answered(all); });
    }
  }

  void server_answered(const std::shared_ptr<round>& all) {
    if (--all->missing > 0 || all != round_)
      return;
    if (!self_->leads()) {
      show_state(core_.judge(rules_, as_seen_by_leader(all->facts), node_.unix_now_ns()));
      return end_round();
    }
    check_states(all->facts);
    state_ = core_.judge(rules_, all->facts, node_.unix_now_ns());
    show_state(*state_);
    clean_up(core_.cleanup(rules_, all->facts, now()), all->facts);
    for (auto& promise : std::exchange(waiting_, {}))
      promise.deliver(*state_);
    end_round();
  }

  void check_states(judged_facts& facts) {
    const auto compared = checks_->comparisons();
    auto command = checks_->next(facts, now());
    if (checks_->comparisons() != compared)
      comparisons_->add();
    for (auto& one : facts.servers) {
      one.has_diverged = checks_->has_diverged(one);
      if (const auto& node = one.server.node(); one.has_diverged)
        node_.conditions->raise({.kind = condition_kinds::state_diverged,
                                 .subject = node,
                                 .title = "The state of server " + node + " differs from another's",
                                 .is_critical = true},
                                std::chrono::seconds{10});
    }
    if (!command)
      return;
    const bool starts_check = command->has_state_check() && !command->state_check().has_verdict();
    divergences_->add(command->state_check().verdict().diverged_size());
    auto proposal = as_this_node<m::Propose>();
    *proposal.mutable_command() = *std::move(command);
    self_->request(node_.raft_peer, node_.timeout_after_hold(), std::move(proposal))
        .then(self_->in_term([this, starts_check](const m::CommandResult& result) {
          if (starts_check)
            checks_->started(result.index(), now());
        }),
              [](const caf::error&) {});  // a later round proposes it again
  }

  // A leader that did not respond counts as none.
  static judged_facts as_seen_by_leader(judged_facts facts) {
    const auto leader = std::exchange(facts.leader, {}).leader_id();
    for (const auto& one : facts.servers) {
      if (one.server.id() == leader && one.raft)
        facts.leader = *one.raft;
    }
    return facts;
  }

  void show_state(const m::AutopilotState& state) const {
    healthy_->set(state.healthy() ? 1 : 0);
    failure_tolerance_->set(state.failure_tolerance());
  }

  void end_round() {
    round_.reset();
    fail_waiting();
  }

  void fail_waiting() {
    for (auto& promise : std::exchange(waiting_, {}))
      promise.deliver(to_caf({errc::no_leader, "No cluster leader"}));
  }

  void clean_up(const dead_servers& gone, const judged_facts& facts) {
    for (const auto& one : facts.servers) {
      for (const auto& node : one.failed_names) {
        if (std::ranges::count(gone.failed_nodes, node) > 0)
          remove_failed(node, one.server.id());
      }
    }
    for (const auto& id : gone.unknown_ids) {
      log::info("autopilot: removing server {}, which is no longer a gossip member", id);
      remove_from_raft(id);
    }
  }

  // The server_keeper removes a member that counts as left. But that also deregisters its node,
  // which would end sessions whose holders count on their TTL.
  void remove_failed(const std::string& node, const std::string& id) {
    auto query = as_this_node<m::NodeSessions>();
    query.set_node(node);
    self_->request(settings_.reader, node_.timeout_after_hold(), std::move(query))
        .then(
            [this, node, id](const m::Sessions& held) {
              log::info("autopilot: removing dead server {}", node);
              if (std::ranges::any_of(held.sessions(),
                                      [](const m::Session& one) { return !one.ttl().empty(); }))
                return remove_from_raft(id);
              auto request = as_this_node<m::ForceLeave>();
              request.set_node(node);
              self_->request(node_.pool, node_.timeout_after_hold(), std::move(request))
                  .then([](const m::Done&) {}, [](const caf::error&) {});
            },
            [](const caf::error&) {});  // a later round tries again
  }

  void remove_from_raft(const std::string& id) {
    m::RemoveRaftServer request;
    request.set_id(id);
    self_->request(node_.raft_peer, node_.timeout_after_hold(), std::move(request))
        .then([](const m::RaftServersChanged&) {}, [](const caf::error&) {});
  }

  // -- operators -----------------------------------------------------------------------

  caf::result<m::AutopilotState> on_state_query() {
    if (!self_->leads())
      return to_caf({errc::not_leader, ""});
    if (state_)
      return *state_;
    auto promise = self_->make_response_promise<m::AutopilotState>();
    waiting_.push_back(promise);
    if (!round_)
      begin_round();
    return promise;
  }

  caf::result<m::RaftServerRows> on_servers_query() {
    auto promise = self_->make_response_promise<m::RaftServerRows>();
    self_->request(node_.raft_peer, node_.timeout_after_hold(), as_this_node<m::RaftStatusQuery>())
        .then([this, promise](const m::RaftStatus& raft) mutable { promise.deliver(rows(raft)); },
              [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
    return promise;
  }

  m::RaftServerRows rows(const m::RaftStatus& raft) const {
    m::RaftServerRows all;
    all.set_index(raft.configuration_index());
    for (const auto& server : raft.configuration().servers()) {
      auto& row = *all.add_servers();
      row.set_id(server.id());
      row.set_node(server.node());
      row.set_address(server.address());
      row.set_leader(server.id() == raft.leader_id());
      row.set_protocol_version("3");
      row.set_voter(!server.non_voter());
      row.set_last_index(server.id() == node_.id ? raft.last_log_index()
                                                 : last_index_of(server.id()));
    }
    return all;
  }

  // As it was when the server was last asked.
  std::uint64_t last_index_of(const std::string& id) const {
    if (state_) {
      for (const auto& server : state_->servers()) {
        if (server.id() == id)
          return server.last_index();
      }
    }
    return 0;
  }

  caf::result<m::Done> on_operation(const m::OperateRaft& request) {
    if (!self_->leads())
      return to_caf({errc::not_leader, ""});
    auto promise = self_->make_response_promise<m::Done>();
    self_->request(node_.raft_peer, node_.timeout_after_hold(), as_this_node<m::RaftStatusQuery>())
        .then(
            [this, promise, request](const m::RaftStatus& raft) mutable {
              if (request.has_transfer())
                transfer(raft, request.transfer(), promise);
              else
                remove(raft, request.remove(), promise);
            },
            [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
    return promise;
  }

  using done_promise = caf::typed_response_promise<m::Done>;

  template <class Answer, class Request>
  void carry_out(Request request, done_promise promise) {
    self_->request(node_.raft_peer, node_.timeout_after_hold(), std::move(request))
        .then([promise](const Answer&) mutable { promise.deliver(m::Done{}); },
              [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  }

  void remove(const m::RaftStatus& raft, const m::OperateRaft::Remove& wanted,
              done_promise promise) {
    for (const auto& server : raft.configuration().servers()) {
      const bool is_it =
          wanted.id().empty() ? server.address() == wanted.address() : server.id() == wanted.id();
      if (!is_it)
        continue;
      m::RemoveRaftServer request;
      request.set_id(server.id());
      request.set_force(wanted.force());
      return carry_out<m::RaftServersChanged>(std::move(request), promise);
    }
    const auto named = wanted.id().empty() ? "address " + m::go_quote(wanted.address())
                                           : "id " + m::go_quote(wanted.id());
    promise.deliver(to_caf({errc::failed, named + " was not found in the Raft configuration"}));
  }

  void transfer(const m::RaftStatus& raft, const m::TransferRaftLeadership& wanted,
                done_promise promise) {
    bool is_there = false;
    int others = 0;
    for (const auto& server : raft.configuration().servers()) {
      is_there = is_there || server.id() == wanted.id();
      others += !server.non_voter() && server.id() != node_.id ? 1 : 0;
    }
    if (!wanted.id().empty() && !is_there) {
      promise.deliver(
          to_caf({errc::failed, "Could not find address for server id " + wanted.id()}));
      return;
    }
    if (others == 0) {
      promise.deliver(to_caf({errc::failed, "cannot find peer"}));
      return;
    }
    carry_out<m::RaftLeadershipTransferred>(wanted, promise);
  }

  autopilot_settings settings_;
  autopilot_core core_;
  std::optional<state_check_core> checks_;  // of this leadership
  counter_metric* comparisons_ = nullptr;
  counter_metric* divergences_ = nullptr;
  m::AutopilotConfiguration rules_;
  std::shared_ptr<round> round_;  // under way
  std::optional<m::AutopilotState> state_;
  gauge_metric* healthy_ = nullptr;
  gauge_metric* failure_tolerance_ = nullptr;
  std::vector<state_promise> waiting_;
};

}  // namespace

autopilot_actor start(const node_context& node, autopilot_settings settings) {
  return node.serve<answerer::autopilot>(spawn_state<autopilot_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::autopilot
