#include "actors/cluster/servers/server_keeper_actor.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/cluster/servers/dev_clusters.hpp"
#include "actors/cluster/servers/first_servers.hpp"
#include "actors/cluster/servers/server_changes.hpp"
#include "actors/cluster_view/history/history_core.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/limits/freshness.hpp"
#include "messages/limits/gossip.hpp"
#include "messages/limits/raft.hpp"
#include "messages/network/host_port.hpp"
#include "messages/version.hpp"

namespace troupe::actors::servers {

namespace {

// While a datacenter is to begin; after that the members' news do.
constexpr auto interval_at_first = std::chrono::milliseconds(100);
constexpr auto interval_later = std::chrono::seconds(5);
// An answer to a promise that is later than the promise lasts is of no use.
constexpr auto promise_timeout = m::limits::raft_bootstrap_promise / 5;
// An agent that remembers a rebuilt server's predecessor can bring the old ID back into gossip. The
// server has this long to refute it, before it loses its place in the Raft configuration.
constexpr auto new_id_wait = std::chrono::seconds(1);

constexpr auto candidate_timeout = std::chrono::seconds(3);
constexpr auto unfit_retry_interval = std::chrono::milliseconds(1000);

constexpr auto peer_survey_interval = std::chrono::milliseconds(250);
// Shorter waits are part of a normal start.
constexpr auto wait_warning_delay = std::chrono::seconds(10);
// For a -dev server to join and find a leader, before it elects itself.
constexpr auto dev_join_wait = std::chrono::seconds(1);
// Many of a -dev cluster's elections fit into it.
constexpr auto dev_quorum_timeout = std::chrono::seconds(3);

// A server responds on its own connection. While it catches up, its configuration may lack the
// sender or have a former address, and after a recovery on new hosts gossip may not know it either.
m::RaftConfiguration with_announced_address(const m::RaftStatus& raft) {
  auto configuration = raft.configuration();
  auto& servers = *configuration.mutable_servers();
  const auto found = std::ranges::find(servers, raft.announced().id(), &m::RaftServer::id);
  if (found != servers.end())
    found->set_address(raft.announced().address());
  else if (!raft.announced().id().empty())
    *servers.Add() = raft.announced();
  return configuration;
}

class server_keeper_state : public actor_state<server_keeper_actor> {
 public:
  static constexpr const char* name = "server_keeper";

  using actor_state::actor_state;

  server_keeper_actor::behavior_type start(server_keeper_settings settings) {
    settings_ = std::move(settings);
    self_->send(node_.pool, m::SubscribeToMembers{});
    if (node_.raft_peer) {
      self_->on_leader([this](const m::LeadershipChanged&) { look_at_raft(); });
      look_at_raft();
    }
    return {
        // From the gossip_member.
        [this](const m::MemberEvent& event) { on_members(event); },
    };
  }

 private:
  void on_members(const m::MemberEvent& event) {
    const auto gone_before = members_.gone().size();
    if (!members_.take(event))
      return;
    members_changed_at_ = self_->now();
    if (event.kind() == m::MemberEvent::UPDATED && members_.gone().size() > gone_before)
      no_change_until_ = members_changed_at_ + new_id_wait;
    settings_.tell_links(members_.known("lan"));
    if (node_.raft_peer)
      look_at_raft();
  }

  // -- Raft's view -------------------------------------------------------------

  void look_at_raft() {
    if (std::exchange(looking_, true)) {
      look_again_ = true;
      return;
    }
    self_->request(node_.raft_peer, caf::infinite, as_this_node<m::RaftStatusQuery>())
        .then(
            [this](const m::RaftStatus& raft) {
              tell_links_of(with_announced_address(raft));
              act_on(raft);
            },
            [this](const caf::error&) { looked(); });
  }

  void act_on(const m::RaftStatus& raft) {
    const bool has_begun = raft.last_log_index() > 0 || !raft.leader_id().empty();
    interval_ = has_begun ? std::chrono::nanoseconds(interval_later) : interval_at_first;
    report_wait(raft);
    if (!has_bootstrapped(raft))
      survey_peers();
    else if (settings_.yield)
      yield_if_outranked(raft);
    if (self_->leads() && raft.is_leader())
      return change_servers(raft);
    if (settings_.elects_itself_later && !has_bootstrapped(raft))
      return elect_itself_if_due();
    if (!has_begun)
      return begin_a_datacenter();
    looked();
  }

  void looked() {
    looking_ = false;
    if (std::exchange(look_again_, false))
      return look_at_raft();
    tick_.fire_within(interval_);
  }

  // After a restart Raft knows its servers before gossip does, and a server that has left gossip
  // votes until it is removed. The links prefer the LAN pool's address.
  void tell_links_of(const m::RaftConfiguration& servers) {
    m::KnownServers known;
    known.set_source("raft");
    for (const auto& server : servers.servers()) {
      const auto parts = m::cut_port(server.address());
      if (!parts.port)
        continue;
      auto& one = *known.add_servers();
      one.set_id(server.id());
      one.set_node(server.node());
      one.set_datacenter(node_.datacenter);
      one.set_address(std::string(parts.host));
      one.set_port(m::parse_port(*parts.port).value_or(0));
    }
    const auto text = known.SerializeAsString();
    if (std::exchange(told_of_raft_, text) == text)
      return;
    settings_.tell_links(known);
    members_.set_configuration(servers);
    settings_.tell_links(members_.known("lan"));
  }

  // -- the other servers' view ---------------------------------------------------

  void survey_peers() {
    if (surveyed_missing_ > 0 || self_->now() < next_survey_)
      return;
    next_survey_ = self_->now() + peer_survey_interval;
    surveyed_missing_ = 1;
    for (const auto& [id, server] : members_.by_id()) {
      if (id == node_.id || !server.is_alive)
        continue;
      const auto at = surveyed_.size();
      surveyed_.push_back({server, std::nullopt});
      const auto peer = node_.find_server(id);
      if (!peer)
        continue;
      ++surveyed_missing_;
      self_->request(*peer, promise_timeout, as_this_node<m::RaftStatusQuery>())
          .then(
              [this, at](m::RaftStatus& raft) {
                surveyed_[at].raft = std::move(raft);
                on_peer_surveyed();
              },
              [this](const caf::error&) { on_peer_surveyed(); });
    }
    on_peer_surveyed();
  }

  void on_peer_surveyed() {
    if (--surveyed_missing_ == 0)
      peers_ = std::exchange(surveyed_, {});
  }

  // -- -dev servers --------------------------------------------------------------

  void yield_if_outranked(const m::RaftStatus& raft) {
    const auto now = self_->now();
    const bool has_leader = !raft.leader_id().empty();
    quorum_lost_at_ =
        has_leader ? steady_time::max() : std::min(quorum_lost_at_, now + dev_quorum_timeout);
    const auto is_outsider = [&raft](const auto& each) {
      return each.second.is_alive && std::ranges::count(raft.configuration().servers(), each.first,
                                                        &m::RaftServer::id) == 0;
    };
    if (has_leader && std::ranges::none_of(members_.by_id(), is_outsider))
      return peers_.clear();
    if (const auto* leader = leader_to_yield_to(members_, raft, now >= quorum_lost_at_, peers_)) {
      log::warn("raft: restarting without this -dev cluster's data, to join the cluster of {}",
                leader->node);
      settings_.yield(m::host_port(leader->address, leader->gossip_port));
    }
    interval_ = interval_at_first;
    survey_peers();
  }

  void elect_itself_if_due() {
    const auto now = self_->now();
    if (!may_elect_itself(node_.id, peers_))
      other_leader_at_ = now;
    const auto own = members_.by_id().find(node_.id);
    if (own == members_.by_id().end() ||
        now < std::max(members_changed_at_, other_leader_at_) + dev_join_wait)
      return looked();
    m::BootstrapRaft request;
    request.set_from(node_.id);
    *request.mutable_configuration()->add_servers() = own->second.as_raft_server();
    request.mutable_configuration()->set_feature_level(m::log_vocabulary);
    self_->request(node_.raft_peer, promise_timeout, std::move(request))
        .then([this](const m::RaftServersChanged&) { looked(); },
              [this](const caf::error&) { looked(); });
  }

  // -- a fresh datacenter --------------------------------------------------------

  void report_wait(const m::RaftStatus& raft) {
    if (has_bootstrapped(raft))
      return settings_.wait->store(nullptr);
    const auto now = self_->now();
    const auto wait = explain_wait(members_, node_.id, raft, peers_);
    const auto text = wait.reason + (wait.servers.empty() ? "" : ". " + wait.servers);
    if (const auto before = settings_.wait->load(); !before || *before != wait) {
      settings_.wait->store(std::make_shared<const bootstrap_wait>(wait));
      warn_of_wait_at_ = now + wait_warning_delay;
      log::info("raft: this server is in no cluster yet: {}", text);
    } else if (now >= warn_of_wait_at_) {
      warn_of_wait_at_ = steady_time::max();
      log::warn("raft: this server is still in no cluster: {}", text);
    }
  }

  struct promises {
    std::vector<server_member> asked;
    std::vector<promise_answer> answers;
    std::size_t missing = 0;
  };

  void begin_a_datacenter() {
    if (self_->now() < first_servers_until_) {
      tell_first_servers();
      return looked();
    }
    first_servers_.Clear();
    auto step = next_step(members_, node_.id);
    if (std::holds_alternative<bootstrap_wait>(step))
      return looked();
    auto all = std::make_shared<promises>();
    all->asked = std::move(std::get<ask_for_promises>(step).servers);
    all->missing = all->asked.size();
    for (const auto& server : all->asked)
      ask_for_promise(server.id, all);
  }

  std::optional<distant_raft_peer_actor> raft_peer_of(const std::string& id) const {
    if (id == node_.id)
      return distant_raft_peer_actor(node_.raft_peer);
    return node_.find_server(id);
  }

  void ask_for_promise(const std::string& id, const std::shared_ptr<promises>& all) {
    const auto peer = raft_peer_of(id);
    if (!peer)
      return promise_came(*all);
    m::PromiseBootstrap request;
    request.set_from(node_.id);
    self_->request(*peer, promise_timeout, std::move(request))
        .then(
            [this, id, all](const m::BootstrapPromise& answer) {
              all->answers.push_back(
                  {id, answer.granted(), answer.configuration(), answer.has_log()});
              promise_came(*all);
            },
            [this, all](const caf::error&) { promise_came(*all); });
  }

  void promise_came(promises& all) {
    if (--all.missing > 0)
      return;
    const auto outcome = outcome_of(all.asked, all.answers, node_.id);
    const auto* first = std::get_if<begin_with>(&outcome);
    if (first != nullptr && settings_.import_snapshot) {
      // After its restart, this server rejoins the members that gossip has saved.
      if (self_->now() >= members_changed_at_ + 2 * m::limits::snapshot_flush_interval)
        settings_.import_snapshot();
    } else if (first != nullptr) {
      log::info("raft: bootstrapping the cluster with {} servers",
                first->configuration.servers_size());
      first_servers_ = first->configuration;
      first_servers_until_ = self_->now() + m::limits::raft_bootstrap_promise;
      tell_first_servers();
    }
    looked();
  }

  // Again and again until there is a leader or the promise is over. This one once all others have
  // taken them, for it stands at once and needs the vote of each.
  void tell_first_servers() {
    m::BootstrapRaft request;
    *request.mutable_configuration() = first_servers_;
    request.set_from(node_.id);
    auto missing = std::make_shared<int>(first_servers_.servers_size() - 1);
    const auto taken = [this, missing, request] {
      if (--*missing > 0)
        return;
      auto own = request;
      own.set_stand_at_once(true);
      self_->request(node_.raft_peer, promise_timeout, std::move(own))
          .then([](const m::RaftServersChanged&) {}, [](const caf::error&) {});
    };
    for (const auto& server : first_servers_.servers()) {
      const auto peer = server.id() == node_.id ? std::nullopt : raft_peer_of(server.id());
      if (peer)
        self_->request(*peer, promise_timeout, request)
            .then([taken](const m::RaftServersChanged&) { taken(); }, [](const caf::error&) {});
    }
  }

  // -- who came and who left ---------------------------------------------------------

  void change_servers(const m::RaftStatus& own) {
    auto postponed = refused_;
    postponed.insert(unfit_.begin(), unfit_.end());
    const auto change = next_change(own.configuration(), members_, node_.id, postponed);
    if (!change) {
      look_again_ = look_again_ || !refused_.empty();
      refused_.clear();
      if (!std::exchange(unfit_, {}).empty())
        interval_ = self_->now() < members_changed_at_ + new_id_wait ? interval_at_first
                                                                     : unfit_retry_interval;
      return looked();
    }
    if (const auto now = self_->now(); now < no_change_until_) {
      interval_ = no_change_until_ - now;
      return looked();
    }
    if (change->unless_it_responds)
      return remove_if_dead(*change);
    if (change->removes || change->server.id() == node_.id)
      return apply(*change);
    add_if_fit(*change, own);
  }

  void remove_if_dead(const server_change& change) {
    const auto peer = node_.find_server(change.server.id());
    if (!peer)
      return apply(change);
    const auto decide = [this, change](bool follows) {
      if (!follows && members_.gone().contains(change.server.id()))
        return apply(change);
      unfit_.insert(change.server.id());
      look_again_ = true;
      looked();
    };
    self_->request(*peer, candidate_timeout, as_this_node<m::RaftStatusQuery>())
        .then([this, decide](const m::RaftStatus& its) { decide(its.leader_id() == node_.id); },
              [decide](const caf::error&) { decide(false); });
  }

  bool is_current(const m::RaftServer& server) const {
    const auto member = members_.by_id().find(server.id());
    return member != members_.by_id().end() &&
           member->second.as_raft_server().address() == server.address();
  }

  void add_if_fit(const server_change& change, const m::RaftStatus& leader) {
    const m::history_id own{leader.cluster_id(), leader.generation()};
    const auto log = report_of(leader.state()).log;
    // A member may be ahead of that position by now.
    const bool is_member = std::ranges::count(leader.configuration().servers(), change.server.id(),
                                              &m::RaftServer::id) > 0;
    const auto skip = [this, id = change.server.id()] {
      unfit_.insert(id);
      look_again_ = true;
      looked();
    };
    const auto peer = node_.find_server(change.server.id());
    if (!peer)
      return skip();
    self_->request(*peer, candidate_timeout, as_this_node<m::RaftStatusQuery>())
        .then(
            [this, change, own, log, is_member, skip](const m::RaftStatus& theirs) {
              if (!is_current(change.server))  // the response may be another process's
                return skip();
              const bool has_other_leader =
                  !theirs.leader_id().empty() && theirs.leader_id() != node_.id &&
                  std::chrono::milliseconds(theirs.last_contact_ms()) <= m::limits::outdated_after;
              const bool has_diverged =
                  !is_member && history::has_diverged(log, report_of(theirs.state()).log);
              if (history::may_add(own, {.of = {theirs.cluster_id(), theirs.generation()},
                                         .has_log = theirs.last_log_index() > 0,
                                         .has_other_leader = has_other_leader,
                                         .has_diverged = has_diverged,
                                         .decides = theirs.has_state()}))
                apply(change);
              else
                skip();
            },
            [this, skip, node = change.server.node()](const caf::error& why) {
              const auto now = self_->now();
              if (now >= next_warning_ && now >= members_changed_at_ + new_id_wait) {
                next_warning_ = now + 2 * interval_later;
                log::warn("raft: failed to add server {}, will retry: {}", node, text_of(why));
              }
              skip();
            });
  }

  void apply(const server_change& change) {
    const auto done = [this, change](const m::RaftServersChanged&) {
      log::info("raft: {} server {} ({})", change.removes ? "removed" : "added",
                change.server.node(), change.server.address());
      members_.forget(change.server.id());
      look_again_ = true;
      looked();
    };
    const auto failed = [this, change](const caf::error& why) {
      log::warn("raft: failed to {} server {}, will retry: {}", change.removes ? "remove" : "add",
                change.server.node(), text_of(why));
      if (change.removes && from_caf(why).code == m::errc::conflict)
        refused_.insert(change.server.id());
      interval_ = std::chrono::seconds(1);
      looked();
    };
    if (change.removes) {
      m::RemoveRaftServer request;
      request.set_id(change.server.id());
      self_->request(node_.raft_peer, caf::infinite, std::move(request)).then(done, failed);
    } else {
      m::AddRaftServer request;
      *request.mutable_server() = change.server;
      self_->request(node_.raft_peer, caf::infinite, std::move(request)).then(done, failed);
    }
  }

  server_keeper_settings settings_;
  server_list members_{node_.datacenter};
  steady_time members_changed_at_;
  // Removals that would lose the quorum. The other changes go first: they may restore it.
  std::set<std::string> refused_;
  std::set<std::string> unfit_;  // unreachable, of another cluster, or reaped but alive
  steady_time next_warning_;
  bool looking_ = false;
  bool look_again_ = false;
  timer tick_{*self_, [this] { look_at_raft(); }};
  steady_time no_change_until_;
  m::RaftConfiguration first_servers_;  // that this one says, until then
  std::chrono::steady_clock::time_point first_servers_until_{};
  std::chrono::nanoseconds interval_ = interval_at_first;
  steady_time warn_of_wait_at_;
  std::vector<peer_status> peers_;     // of the last complete survey
  std::vector<peer_status> surveyed_;  // of the one under way
  std::size_t surveyed_missing_ = 0;
  steady_time next_survey_;
  steady_time other_leader_at_;
  steady_time quorum_lost_at_ = steady_time::max();
  std::string told_of_raft_;
};

}  // namespace

void start(const node_context& node, server_keeper_settings settings) {
  node.own(spawn_state<server_keeper_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::servers
