// How a node says goodbye to the others: nobody has to find out.
#include <algorithm>
#include <chrono>

#include <caf/scoped_actor.hpp>
#include <fmt/format.h>

#include "actors/cluster/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/own_request.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limits/gossip.hpp"

namespace troupe::agent {

namespace {

// Of a server that leaves, from the Raft configuration; Consul waits as long.
constexpr std::chrono::seconds removal_timeout{5};
constexpr int late_transfers_max = 3;

}  // namespace

std::optional<messages::RaftStatus> node::parts::raft_status(
    const actors::distant_raft_peer_actor& of) const {
  caf::scoped_actor asking{*system};
  std::optional<messages::RaftStatus> status;
  asking->request(of, std::chrono::seconds(1), actors::as_this_node<messages::RaftStatusQuery>())
      .receive([&](messages::RaftStatus& known) { status = std::move(known); },
               [](const caf::error&) {});
  return status;
}

// A leader that leaves lets another one lead first: nobody waits for an election.
void node::parts::hand_over() {
  if (!config.server || !leads.leads())
    return;
  const auto status = raft_status(raft.peer);
  if (!status || status->configuration().servers_size() < 2)
    return;
  caf::scoped_actor asking{*system};
  asking
      ->request(raft.peer, messages::limits::gossip_leave_timeout,
                messages::TransferRaftLeadership{})
      .receive([](const messages::RaftLeadershipTransferred&) {},
               [](const caf::error& why) {
                 actors::log::warn("agent: failed to transfer leadership before leaving: {}",
                                   actors::text_of(why));
               });
}

// The leader hears of the leave and takes this server out of the configuration. One that ends
// before that counts as failed for a majority that there may not be any more.
void node::parts::wait_until_removed() {
  if (!config.server)
    return;
  const auto own = raft_status(raft.peer);
  if (!own || own->configuration().servers_size() < 2)
    return;
  caf::scoped_actor waiting{*system};
  const auto deadline = system->clock().now() + removal_timeout;
  for (int transfers = 0; system->clock().now() < deadline;) {
    // It may have won an election since it began to leave, and a leader does not remove itself.
    if (leads.leads() && transfers++ < late_transfers_max)
      hand_over();
    // Whoever is removed hears of the leader no more.
    for (const auto all = servers->all(); const auto& [other, link] : *all) {
      const auto status = raft_status(link.raft_peer);
      if (!status || !status->is_leader())
        continue;
      const auto& peers = status->configuration().servers();
      if (std::ranges::none_of(peers, [this](const auto& one) { return one.id() == id; }))
        return;
    }
    waiting->receive([](const messages::Done&) {},
                     caf::after(std::chrono::milliseconds(50)) >> [] {});
  }
  actors::log::warn(
      "agent: this server is still in the Raft configuration after leaving; if autopilot does not "
      "remove it, run `troupe operator raft remove-peer`");
}

void node::parts::drain() {
  if (!config.server || config.leave_drain_time.count() <= 0)
    return;
  actors::log::info("agent: Waiting to drain RPC traffic: drain_time={}",
                    messages::to_go_duration(config.leave_drain_time));
  caf::scoped_actor waiting{*system};
  waiting->receive([](const messages::Done&) {}, caf::after(config.leave_drain_time) >> [] {});
}

void node::leave() {
  parts_->watches->end();  // what they would see from here on is this node's end
  parts_->hand_over();
  parts_->gossip->leave();
  parts_->wait_until_removed();
  parts_->drain();
}

}  // namespace troupe::agent
