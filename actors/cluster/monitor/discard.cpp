#include "actors/cluster/monitor/discard.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/rpc/freshness.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::cluster_monitor {

namespace {

constexpr std::chrono::seconds discard_timeout{4};

std::string discard_failure(const std::string& node, const caf::error& why) {
  return "server " + node + ": " + text_of(why) +
         (from_caf(why).code == m::errc::forbidden
              ? ". Use a token with operator:write in both clusters"
              : ". Try again") +
         ", or see recovery.md#reuse-a-server-of-another-cluster";
}

// The token alone, so that this server's identity grants nothing in the other cluster.
m::DiscardCluster relayed_discard(const std::string& token, m::history_id other,
                                  m::history_id own) {
  m::DiscardCluster request;
  request.mutable_context()->set_token(token);
  request.set_cluster(m::history_text(other));
  request.set_dry_run(true);
  set_position(*request.mutable_successor(), {own.cluster, own.generation, 0});
  return request;
}

// The servers in their Raft configurations that are missing from the survey.
std::set<std::string> unreachable_servers(const server_survey& survey,
                                          const surveyed_list& servers) {
  std::set<std::string> names;
  for (const auto* server : servers) {
    for (const auto& each : server->status.configuration().servers()) {
      if (each.id() != survey.own.id && !survey.is_configured(each.id()) &&
          std::ranges::count(survey.others, each.id(), &surveyed_server::id) == 0)
        names.insert(each.node().empty() ? each.address() : each.node());
    }
  }
  return names;
}

// Describes all other clusters, and asks their servers whether they accept the token.
class discard_preview : public std::enable_shared_from_this<discard_preview> {
 public:
  discard_preview(actor_of<cluster_monitor_actor>& self, const monitor_settings& with)
      : self_(self), with_(with), response_(self.make_response_promise<m::ClusterDiscarded>()) {}

  caf::result<m::ClusterDiscarded> start(const server_survey& survey, const std::string& token) {
    const auto own = self_.own_node().leads->history();
    preview_.set_datacenter(self_.own_node().datacenter);
    preview_.set_cluster_id(m::cluster_id_text(own.cluster));
    for (const auto& [id, servers] : survey.foreign()) {
      auto& other = *preview_.add_others();
      const auto lost = unshared_entries(servers, survey.own_cluster());
      other.set_id(m::history_text(id));
      other.set_later_recovery(is_superseded(survey.own_cluster(), servers));
      other.set_unrelated(id.cluster != own.cluster);
      other.set_lost_writes(lost.count);
      other.set_upper_bound(lost.is_upper_bound);
      for (const auto& name : unreachable_servers(survey, servers))
        other.add_unreachable_servers(name);
      for (const auto* server : servers)
        ask(*server, relayed_discard(token, id, own), other);
    }
    on_response();
    return response_;
  }

 private:
  void ask(const surveyed_server& server, m::DiscardCluster request, m::OtherCluster& other) {
    const auto link = with_.servers->find({server.id});
    if (!link)
      return other.add_unreachable_servers(server.node);
    other.add_servers(server.node);
    ++missing_;
    self_.request(caf::actor_cast<caf::actor>(link->router), discard_timeout, std::move(request))
        .then([job = shared_from_this()](const m::ClusterDiscarded&) { job->on_response(); },
              [job = shared_from_this(), &other, node = server.node](const caf::error& why) {
                other.set_error(discard_failure(node, why));
                job->on_response();
              });
  }

  void on_response() {
    if (--missing_ == 0)
      response_.deliver(std::move(preview_));
  }

  actor_of<cluster_monitor_actor>& self_;
  const monitor_settings& with_;
  caf::typed_response_promise<m::ClusterDiscarded> response_;
  m::ClusterDiscarded preview_;
  std::size_t missing_ = 1;  // start() counts as one
};

class discard_request : public std::enable_shared_from_this<discard_request> {
 public:
  discard_request(actor_of<cluster_monitor_actor>& self, caf::actor raft_peer,
                  std::vector<link::server_link> servers, m::DiscardCluster request)
      : self_(self),
        raft_peer_(std::move(raft_peer)),
        servers_(std::move(servers)),
        request_(std::move(request)),
        response_(self.make_response_promise<m::ClusterDiscarded>()) {}

  caf::result<m::ClusterDiscarded> start() {
    ask_all(true);
    return response_;
  }

 private:
  void ask_all(bool dry_run) {
    request_.set_dry_run(dry_run);
    missing_ = servers_.size();
    for (const auto& link : servers_) {
      self_.request(caf::actor_cast<caf::actor>(link.router), caf::infinite, request_)
          .then([job = shared_from_this()](const m::ClusterDiscarded&) { job->on_response(); },
                [job = shared_from_this(), node = link.server.node()](const caf::error& why) {
                  job->failure_ = discard_failure(node, why);
                  job->on_response();
                });
    }
  }

  void on_response() {
    if (--missing_ > 0)
      return;
    if (failure_)
      return fail(
          (request_.dry_run() ? "nothing was discarded: " : "not all servers were discarded: ") +
          *failure_);
    if (request_.dry_run())
      return ask_all(false);
    adopt_once_stopped();
  }

  // Agents reject an adoption beside which they have seen their own cluster live.
  void adopt_once_stopped() {
    const auto stopped = [job = shared_from_this()] {
      if (--job->missing_ == 0)
        job->adopt();
    };
    request_.set_dry_run(true);
    missing_ = servers_.size();
    for (const auto& link : servers_) {
      self_.request(caf::actor_cast<caf::actor>(link.router), discard_timeout, request_)
          .then([stopped](const m::ClusterDiscarded&) { stopped(); },
                [stopped](const caf::error&) { stopped(); });
    }
  }

  void adopt() {
    auto adoption = as_this_node<m::Propose>();
    adoption.mutable_command()->mutable_cluster_adopt();
    self_.request(raft_peer_, caf::infinite, std::move(adoption))
        .then([job = shared_from_this()](const m::CommandResult&) { job->succeed(); },
              [job = shared_from_this()](const caf::error& why) {
                job->fail(
                    "the servers were discarded, but their agents wait for `troupe operator "
                    "cluster accept`: " +
                    text_of(why));
              });
  }

  void succeed() {
    m::ClusterDiscarded done;
    for (const auto& link : servers_)
      done.add_servers(link.server.node());
    response_.deliver(std::move(done));
  }

  void fail(std::string why) { response_.deliver(to_caf({m::errc::conflict, std::move(why)})); }

  actor_of<cluster_monitor_actor>& self_;
  caf::actor raft_peer_;
  std::vector<link::server_link> servers_;
  m::DiscardCluster request_;
  caf::typed_response_promise<m::ClusterDiscarded> response_;
  std::size_t missing_ = 0;
  std::optional<std::string> failure_;
};

}  // namespace

caf::result<m::ClusterDiscarded> discard_cluster(actor_of<cluster_monitor_actor>& self,
                                                 const monitor_settings& with,
                                                 const server_survey& survey,
                                                 const m::DiscardCluster& request) {
  if (!self.own_node().leads->leads()) {
    const auto leader = self.own_node().leads->leader();
    return to_caf({m::errc::not_leader, leader ? *leader : ""});
  }
  const auto& token = request.context().token();
  if (request.dry_run())
    return std::make_shared<discard_preview>(self, with)->start(survey, token);
  const auto own = self.own_node().leads->history();
  if (request.cluster() == m::history_text(own))
    return to_caf({m::errc::bad_request,
                   "that is this agent's own cluster: run this on a server of the one to keep"});
  m::history_id discarded;
  std::vector<link::server_link> servers;
  for (const auto& other : survey.others) {
    if (!survey.is_foreign(other) || m::history_text(other.history()) != request.cluster())
      continue;
    discarded = other.history();
    if (auto link = with.servers->find({other.id}))
      servers.push_back(*std::move(link));
  }
  if (servers.empty())
    return to_caf({m::errc::bad_request, "no server of cluster " + m::go_quote(request.cluster()) +
                                             " responds; `troupe status` lists other clusters"});
  if (is_superseded(survey.own_cluster(), survey.foreign().at(discarded)) && !request.force())
    return to_caf({m::errc::conflict,
                   "that cluster is newer: a later recovery of this one. To keep it, run `troupe "
                   "operator cluster accept` on " +
                       servers.front().server.node() + ". Discarding it needs -force (?force)"});
  if (survey.own.status.configuration().feature_level() <= m::compatible_feature_level)
    return to_caf(m::needs_finalized_upgrade());
  return std::make_shared<discard_request>(
             self, caf::actor_cast<caf::actor>(self.own_node().raft_peer), std::move(servers),
             relayed_discard(token, discarded, own))
      ->start();
}

}  // namespace troupe::actors::cluster_monitor
