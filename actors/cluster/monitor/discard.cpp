#include "actors/cluster/monitor/discard.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "actors/cluster/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/freshness.hpp"
#include "actors/runtime/own_request.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::cluster_monitor {

namespace {

class discard_request : public std::enable_shared_from_this<discard_request> {
 public:
  discard_request(cluster_monitor_actor::base& self, caf::actor raft_peer,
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
                  job->failure_ = "server " + node + ": " + text_of(why) +
                                  (from_caf(why).code == m::errc::forbidden
                                       ? ". Use a token with operator:write in both clusters"
                                       : ". Try again") +
                                  ", or see recovery.md#reuse-a-server-of-another-cluster";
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
    constexpr std::chrono::seconds stop_timeout{4};
    const auto stopped = [job = shared_from_this()] {
      if (--job->missing_ == 0)
        job->adopt();
    };
    request_.set_dry_run(true);
    missing_ = servers_.size();
    for (const auto& link : servers_) {
      self_.request(caf::actor_cast<caf::actor>(link.router), stop_timeout, request_)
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
                    "cluster adopt`: " +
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

  cluster_monitor_actor::base& self_;
  caf::actor raft_peer_;
  std::vector<link::server_link> servers_;
  m::DiscardCluster request_;
  caf::typed_response_promise<m::ClusterDiscarded> response_;
  std::size_t missing_ = 0;
  std::optional<std::string> failure_;
};

}  // namespace

caf::result<m::ClusterDiscarded> discard_cluster(cluster_monitor_actor::base& self,
                                                 const dependencies& with,
                                                 const server_survey& survey,
                                                 m::DiscardCluster request) {
  if (!with.server->leads()) {
    const auto leader = with.server->leader();
    return to_caf({m::errc::not_leader, leader ? *leader : ""});
  }
  const auto own = with.server->history();
  if (request.cluster() == m::history_text(own))
    return to_caf({m::errc::bad_request,
                   "that is this agent's own cluster: run this on a server of the one to keep"});
  std::vector<link::server_link> servers;
  for (const auto& other : survey.others) {
    if (!survey.is_foreign(other) || m::history_text(other.history()) != request.cluster())
      continue;
    if (auto link = with.servers->find({other.id}))
      servers.push_back(*std::move(link));
  }
  if (servers.empty())
    return to_caf({m::errc::bad_request, "no server of cluster " + m::go_quote(request.cluster()) +
                                             " responds; `troupe status` lists other clusters"});
  if (survey.own.status.configuration().feature_level() <= m::compatible_feature_level)
    return to_caf(m::needs_finalized_upgrade());
  // The token alone, so that this server's identity grants nothing there.
  m::RequestContext context;
  context.set_token(request.context().token());
  *request.mutable_context() = std::move(context);
  set_position(*request.mutable_successor(), {own.cluster, own.generation, 0});
  return std::make_shared<discard_request>(self, with.raft_peer, std::move(servers),
                                           std::move(request))
      ->start();
}

}  // namespace troupe::actors::cluster_monitor
