#include "actors/cluster/monitor/cluster_monitor_actor.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/cluster/condition_kinds.hpp"
#include "actors/cluster/monitor/discard.hpp"
#include "actors/cluster/monitor/server_survey.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/condition_kinds.hpp"
#include "actors/rpc/consul/cluster_id.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/cluster/consul_member.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/cluster/server_tags.hpp"
#include "messages/error_reason.hpp"
#include "messages/gossip/gossip.pb.h"
#include "messages/limits/freshness.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::cluster_monitor {

namespace {

using namespace std::chrono_literals;
using history::history_core;
using history::instant;

constexpr auto monitor_tick = 500ms;
constexpr auto calm_tick = 1s;  // of a client, where it shares the wakeup of other periodic work
constexpr auto quiet_survey_interval = 1900ms;
constexpr auto survey_timeout = 3s;
constexpr auto finding_lifetime = 8s;  // covers a survey that waits for a silent server
constexpr auto discard_delay = 200ms;
constexpr auto notice_lifetime = 1h;
constexpr auto recovery_search_min = 400ms;  // for gossip to find servers
constexpr auto bootstrap_probation = 60s;

class cluster_monitor_state : public actor_state<cluster_monitor_actor> {
 public:
  static constexpr const char* name = "cluster_monitor";

  using actor_state::actor_state;

  cluster_monitor_actor::behavior_type start(monitor_settings settings) {
    settings_ = std::move(settings);
    started_ = now();
    if (node_.leads != nullptr) {
      is_searching_ = node_.leads->abstains();
      self_->send(node_.pool, m::SubscribeToMembers{});
      if (is_searching_)
        self_->after(monitor_tick, [this] { update_abstention(); });
    }
    on_tick();
    return {
        [this](const m::MemberEvent& event) { on_members(event); },
        [this](const m::ForgetCluster& request) { return on_forget(request); },
        [this](const m::DiscardCluster& request) { return on_discard(request); },
    };
  }

 private:
  struct datacenter_watch {
    instant began{0};
    std::size_t missing = 0;  // responses to the survey
    std::uint32_t logged_epoch = 0;
  };

  instant now() const { return seen_.instant_of(seen_state::clock::now()); }
  bool is_own_cluster(const std::string& datacenter) const {
    return node_.leads != nullptr && datacenter == node_.datacenter;
  }

  void on_tick() {
    bool is_calm = node_.leads == nullptr;
    if (node_.leads != nullptr) {
      survey_peers();
      probe_servers();
      update_abstention();
      if (node_.leads->leader_known())
        node_.conditions->clear(condition_kinds::state_behind, {});
    }
    for (const auto& [datacenter, core] : seen_.cores()) {
      if (is_own_cluster(datacenter))
        continue;
      report(datacenter, core);
      if (core.wants_survey(now())) {
        is_calm = false;
        survey(datacenter);
      }
    }
    tick_.fire_at_tick(is_calm ? calm_tick : monitor_tick);
  }

  bool begin_survey(datacenter_watch& watch, std::chrono::nanoseconds interval) {
    if (watch.missing > 0 || now() < watch.began + interval)
      return false;
    watch.began = now();
    watch.missing = 1;
    return true;
  }

  // -- as a client of a datacenter -------------------------------------------------------

  // Each response brings the server's state to the core, even a refusal.
  void survey(const std::string& datacenter) {
    auto& watch = watches_[datacenter];
    if (!begin_survey(watch, m::limits::server_probe_interval_per_member *
                                 static_cast<int>(node_.pool_members())))
      return;
    const auto done = [this, &watch, datacenter] {
      if (--watch.missing == 0)
        seen_.with_core(datacenter,
                        [&](history_core& core) { core.on_survey(watch.began, now()); });
    };
    for (const auto all = settings_.servers->all(); const auto& [id, link] : *all) {
      if (link.server.datacenter() != datacenter)
        continue;
      ++watch.missing;
      self_
          ->request(caf::actor_cast<caf::actor>(link.router), survey_timeout, m::DatacentersQuery{})
          .then([done](const m::Datacenters&) { done(); }, [done](const caf::error&) { done(); });
    }
    done();
  }

  void report(const std::string& datacenter, const history_core& core) {
    const auto followed = m::history_text(core.known().followed);
    if (std::exchange(watches_[datacenter].logged_epoch, core.epoch()) != core.epoch())
      log::info("agent: following cluster {} of {}, and refetching cached results", followed,
                datacenter);
    if (const auto other = core.refused(now());
        other && other->cluster == consul::consul_cluster_id)
      node_.conditions->raise(
          {condition_kinds::cluster_refused, datacenter,
           "This agent refuses the Consul servers of " + datacenter,
           "They may lack writes of the troupe cluster " + followed, true, "consul_refused"},
          2 * calm_tick);
    else if (other)
      node_.conditions->raise(
          {condition_kinds::cluster_refused, datacenter,
           fmt::format("Agents refuse cluster {} of {}", m::history_text(*other), datacenter),
           fmt::format("The agent on {} follows {}, which is down. {}", node_.name, followed,
                       core.refusal_cause(*other)),
           true, history::is_later_recovery(core.known().followed, *other) ? "refused_older" : ""},
          2 * calm_tick);
    if (now() - core.rolled_back_at() < notice_lifetime)
      node_.conditions->raise(
          {condition_kinds::rollback, datacenter,
           fmt::format("The servers of {} have gone back to an earlier state", datacenter),
           "Agents have refetched their data and registered again", false},
          2 * calm_tick);
    if (const auto& replaced = core.replaced(); replaced && now() - replaced->at < notice_lifetime)
      node_.conditions->raise(
          {condition_kinds::cluster_replaced, datacenter,
           fmt::format("The agent on {{node}} follows another cluster of {}", datacenter),
           fmt::format("It follows {}, since it no longer reaches {}", followed,
                       m::history_text(replaced->former)),
           false},
          2 * calm_tick);
  }

  caf::result<m::Done> on_forget(const m::ForgetCluster& request) {
    auto context = request.context();
    const auto datacenter = context.datacenter().empty() ? node_.datacenter : context.datacenter();
    context.clear_datacenter();
    if (auto allowed = authorize(node_.access, context, resource::agent, node_.name, access::write);
        !allowed)
      return to_caf(allowed.error());
    if (datacenter != node_.datacenter && !seen_.cores().contains(datacenter))
      return to_caf({m::errc::bad_request,
                     "this agent has no record of that datacenter; only servers track other ones"});
    if (is_own_cluster(datacenter) && !node_.leads->is_complete())
      return to_caf({m::errc::conflict,
                     "this server's own state is incomplete, which this command cannot change: "
                     "restore the quorum, or see reference/operations.md#after-a-crash"});
    seen_.forget(datacenter);
    return m::Done();
  }

  // -- as a server -----------------------------------------------------------------------

  void on_members(const m::MemberEvent& event) {
    const bool is_alive =
        event.kind() == m::MemberEvent::JOINED || event.kind() == m::MemberEvent::UPDATED;
    for (const auto& member : event.members())
      settings_.nodes->set({member.name(), std::string(m::tag_of(member, "id")),
                            m::host_port(member.addr(), static_cast<std::uint16_t>(member.port()))},
                           is_alive);
  }

  void survey_peers() {
    const bool is_urgent = node_.leads->has_rival() || latest_.own.status.low_on_space() ||
                           node_.leads->space().quorum_lacks_space;
    if (!begin_survey(watches_[node_.datacenter], is_urgent ? 0ms : quiet_survey_interval))
      return;
    self_->request(node_.raft_peer, caf::infinite, as_this_node<m::RaftStatusQuery>())
        .then([this](m::RaftStatus& status) {
          next_ = {{node_.id, node_.name, std::move(status)}, {}};
          observe(next_.own);
          std::unordered_map<std::string, std::string> addresses;
          for (const auto& server : next_.own.status.configuration().servers())
            addresses[server.id()] = server.address();
          settings_.nodes->set_configured(std::move(addresses));
          for (const auto all = settings_.servers->all(); const auto& [id, link] : *all) {
            if (link.server.datacenter() == node_.datacenter)
              ask_peer(link);
          }
          on_peer_done();
        });
  }

  // A survey may wait for a silent server, while a node that is cut off from its own cluster needs
  // to hear from this one that it is live, and a server without a leader must find a recovery
  // before the next election.
  void probe_servers() {
    m::ServerState state;
    describe_state(*node_.leads, state);
    if (next_.own.history() == node_.leads->history())
      decide([&](history_core& core) { return core.observe(report_of(state), now()); });
    for (const auto all = settings_.servers->all(); const auto& [id, link] : *all) {
      const auto& server = link.server;
      if (server.datacenter() != node_.datacenter ||
          (next_.is_configured(server.id()) && node_.leads->leader_known()) ||
          !probed_.insert(server.id()).second)
        continue;
      self_->request(link.raft_peer, survey_timeout, as_this_node<m::RaftStatusQuery>())
          .then(
              [this, server](m::RaftStatus& status) {
                probed_.erase(server.id());
                if (is_searching_ && !next_.own.is_new())
                  responded_.insert(server.id());
                observe({server.id(), server.node(), std::move(status)});
                update_abstention();
              },
              [this, server](const caf::error&) { probed_.erase(server.id()); });
    }
  }

  // A server that starts looks for a later recovery before it votes: a quorum of such servers would
  // revive the abandoned cluster.
  void update_abstention() {
    const auto has_responded = [this](const m::RaftServer& one) {
      return one.id() == node_.id || responded_.contains(one.id());
    };
    if (node_.leads->leader_known() || now() >= started_ + survey_timeout ||
        (now() >= started_ + recovery_search_min && probed_.empty() && !next_.own.is_new() &&
         std::ranges::all_of(next_.own.status.configuration().servers(), has_responded)))
      is_searching_ = false;
    const auto recovery = seen_.with_core(
        node_.datacenter, [&](const history_core& core) { return core.superseded_by(now()); });
    node_.leads->set_abstains(is_searching_ || recovery);
    if (recovery)
      node_.conditions->raise(
          {condition_kinds::superseded, m::history_text(*recovery), "Server {node} does not vote",
           fmt::format("Cluster {} is a later recovery of its own, but has no leader",
                       m::history_text(*recovery)),
           true},
          2 * calm_tick);
  }

  void ask_peer(const link::server_link& link) {
    ++watches_[node_.datacenter].missing;
    self_->request(link.raft_peer, survey_timeout, as_this_node<m::RaftStatusQuery>())
        .then(
            [this, server = link.server](m::RaftStatus& status) {
              next_.others.push_back({server.id(), server.node(), std::move(status)});
              observe(next_.others.back());
              on_peer_done();
            },
            [this, server = link.server](const caf::error& why) {
              if (server.runs_consul() &&
                  from_caf(why).reason == m::error_reason::handshake_rejected)
                on_live_consul_server(server.node());
              on_peer_done();
            });
  }

  template <class Step>
  void decide(Step step) {
    if (next_.own.is_new())
      return;
    const auto successor = seen_.with_core(node_.datacenter, [&](history_core& core) {
      core.serve(next_.own.history(), next_.role());
      return step(core) == history::event::replaced ? std::optional(core.known().followed)
                                                    : std::nullopt;
    });
    if (successor)
      settings_.join(
          *successor,
          "the cluster was recovered from a quorum loss without this server, which has " +
              entries_lacking_in(*successor) + " log entries that the recovery lacks");
  }

  std::string entries_lacking_in(m::history_id recovery) const {
    for (const auto* survey : {&latest_, &next_}) {
      const auto others = survey->foreign();
      if (const auto found = others.find(recovery); found != others.end()) {
        const auto lost = unshared_entries({&survey->own}, found->second);
        return fmt::format("{} {}", lost.is_upper_bound ? "up to" : "about", lost.count);
      }
    }
    return "an unknown number of";
  }

  void observe(const surveyed_server& server) {
    if (!server.is_new())
      decide([&](history_core& core) { return core.observe(server.report(), now()); });
  }

  void on_peer_done() {
    auto& watch = watches_[node_.datacenter];
    if (--watch.missing > 0)
      return;
    decide([&](history_core& core) { return core.on_survey(watch.began, now()); });
    // One survey may span an election.
    if (const auto* other = next_.diverged(); other != nullptr && latest_.diverged() != nullptr)
      node_.conditions->raise(
          {condition_kinds::diverged_servers,
           {},
           fmt::format("The servers {} and {} have different logs", node_.name, other->node),
           fmt::format("They have reached index {} and {}", next_.own.report().log.index,
                       other->report().log.index),
           true},
          finding_lifetime);
    latest_ = next_;
    if (settings_.on_survey)
      settings_.on_survey(latest_);
    for (auto& found : latest_.conditions())
      node_.conditions->raise(std::move(found), finding_lifetime);
    exclude_foreign_servers();
    node_.leads->space().quorum_lacks_space = latest_.quorum_lacks_space();
    node_.leads->space().quorum_limit = latest_.quorum_state_limit();
    m::TransferRaftLeadership transfer;
    transfer.set_id(latest_.successor_with_space());
    if (!transfer.id().empty())
      caf::anon_send(node_.raft_peer, std::move(transfer));
  }

  void exclude_foreign_servers() {
    std::set<std::string> names;
    for (const auto all = settings_.servers->all(); const auto& [id, link] : *all) {
      const auto& node = link.server.node();
      if (settings_.nodes->is_foreign(node) &&
          std::ranges::count(latest_.others, node, &surveyed_server::node) == 0)
        names.insert(node);  // silence does not make it one of ours
    }
    const auto silent = names.size();
    for (const auto& other : latest_.others) {
      if (!latest_.is_foreign(other))
        continue;
      names.insert(other.node);
      // Two leaders may both have added a new server.
      if (latest_.own.status.is_leader() && other.report().is_live() &&
          !latest_.is_voter(other.id) && latest_.is_configured(other.id)) {
        m::RemoveRaftServer removal;
        removal.set_id(other.id);
        caf::anon_send(node_.raft_peer, std::move(removal));
      }
    }
    node_.leads->set_has_rival(names.size() > silent);
    if (settings_.nodes->set_foreign(names))
      caf::anon_send(settings_.leader_duties, m::MemberEvent{});
  }

  // Consul would add this server to its Raft configuration, and its clients would use it.
  void on_live_consul_server(const std::string& node) {
    if (!settings_.give_up || now() > started_ + bootstrap_probation)
      return;
    log::error(
        "agent: this server has bootstrapped its own cluster, but the Consul server {} of its "
        "datacenter is running. Stop Consul's servers first, or rehearse with -drill",
        node);
    const auto stop = std::exchange(settings_.give_up, nullptr);
    self_->request(node_.pool, caf::infinite, m::LeavePool{})
        .then([stop](const m::Done&) { stop(); }, [stop](const caf::error&) { stop(); });
  }

  caf::result<m::ClusterDiscarded> on_discard(const m::DiscardCluster& request) {
    if (!request.has_successor())
      return discard_cluster(*self_, settings_, latest_, request);
    if (request.cluster() != m::history_text(node_.leads->history()))
      return to_caf({m::errc::conflict, "it no longer belongs to that cluster"});
    if (is_discarded_)  // the end of the connection tells the leader that this server has stopped
      return held_.emplace_back(self_->make_response_promise<m::ClusterDiscarded>());
    is_discarded_ = !request.dry_run();
    if (is_discarded_)  // after the response has left
      self_->after(discard_delay, [this, successor = request.successor()] {
        settings_.join({successor.cluster_id(), successor.generation()},
                       "an operator has discarded this server's cluster");
      });
    return m::ClusterDiscarded();
  }

  monitor_settings settings_;
  seen_state& seen_ = *node_.seen;
  instant started_{0};
  std::map<std::string, datacenter_watch> watches_;
  server_survey latest_;
  server_survey next_;
  std::set<std::string> probed_;
  bool is_searching_ = false;        // for a later recovery, since the start
  std::set<std::string> responded_;  // during that search
  bool is_discarded_ = false;
  std::vector<caf::typed_response_promise<m::ClusterDiscarded>> held_;
  timer tick_{*self_, [this] { on_tick(); }};
};

}  // namespace

cluster_monitor_actor start(const node_context& node, monitor_settings settings) {
  return node.serve<answerer::cluster_monitor>(
      spawn_light_state<cluster_monitor_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::cluster_monitor
