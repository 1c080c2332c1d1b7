// The steps by which a node stops or leaves without failing other nodes' requests.
#include <algorithm>
#include <atomic>
#include <utility>
#include <vector>

#include <caf/scoped_actor.hpp>

#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limits/gossip.hpp"
#include "messages/limits/shutdown.hpp"

namespace troupe::agent {

namespace {

std::shared_ptr<const std::atomic<bool>> begin_pool_leave(const actors::node_context& node,
                                                          const actors::gossip_member_actor& pool) {
  auto has_ended = std::make_shared<std::atomic<bool>>(false);
  actors::spawn_task(node, [pool, has_ended](actors::actor_of<caf::actor>* self) {
    self->request(pool, messages::limits::gossip_leave_timeout, messages::LeavePool{})
        .then([has_ended](const messages::Done&) { *has_ended = true; },
              [has_ended](const caf::error& why) {
                actors::log::warn("agent: failed to leave a gossip pool gracefully: {}",
                                  actors::text_of(why));
                *has_ended = true;
              });
  });
  return has_ended;
}

}  // namespace

std::optional<raft_departure> server_actors::departure() const {
  if (!config.server)
    return std::nullopt;
  return raft_departure(*host.system, data.id, raft.peer, view.servers);
}

void node::drain() {
  parts_->local.hosting.is_agent_stopping = true;
  parts_->members.announce_stop();
  const auto departure = parts_->server.departure();
  if (!departure)
    return;
  constexpr auto timeout = messages::limits::shutdown_drain_timeout;
  auto& leads = parts_->view.leads;
  leads.set_stopping();
  caf::scoped_actor asking{*parts_->host.system};
  std::uint64_t transferred = 0;
  const auto transfer_if_elected = [&] {
    if (leads.leads() && std::exchange(transferred, leads.times_won()) != leads.times_won())
      departure->transfer_leadership();
  };
  transfer_if_elected();
  const bool has_ended = poll_until(*parts_->host.system, timeout, [&] {
    transfer_if_elected();
    bool is_done = false;
    asking->request(parts_->rpc.links, timeout, messages::DrainLinks{})
        .receive([&](const messages::DrainProgress& progress) { is_done = progress.done(); },
                 [](const caf::error&) {});
    // Without a quorum, the writes that wait here would fail anyway.
    return is_done || (!leads.leader_known() && actors::is_outdated(leads));
  });
  if (!has_ended)
    actors::log::warn("agent: timed out draining RPC requests");
}

messages::result<void> node::leave() {
  parts_->local.watches->end();  // what they would see from here on is this node's end
  drain();                       // first: agents close their connections to a member that has left
  parts_->local.is_leaving = true;
  const auto departure = parts_->server.departure();
  parts_->members.gossip->stop_joining();
  // At once: until it has left the LAN pool, a drained server is a voter that serves no requests.
  std::vector<std::shared_ptr<const std::atomic<bool>>> leaves;
  for (const auto& pool : {parts_->members.gossip->wan(), parts_->members.gossip->lan()}) {
    if (pool)
      leaves.push_back(begin_pool_leave(parts_->host.context, pool));
  }
  bool is_removed = false;
  poll_until(*parts_->host.system, messages::limits::gossip_leave_timeout, [&] {
    // Meanwhile it may be elected, and the servers that know of its removal may leave too.
    if (departure) {
      departure->transfer_leadership();
      is_removed = is_removed || departure->is_removed();
    }
    return std::ranges::all_of(leaves, [](const auto& has_ended) { return has_ended->load(); });
  });
  if (!departure)
    return {};
  if (!is_removed && !await_removal())
    return messages::failure{messages::errc::unavailable,
                             "this server has left the gossip pool, but its removal from the Raft "
                             "configuration is not committed: check the other servers"};
  if (const auto time = config().performance.leave_drain_time; time.count() > 0) {
    actors::log::info("agent: Waiting to drain RPC traffic: drain_time={}",
                      messages::to_go_duration(time));
    poll_until(*parts_->host.system, time, [] { return false; });
  }
  return {};
}

bool node::await_removal() {
  const auto departure = parts_->server.departure();
  return poll_until(*parts_->host.system, messages::limits::leave_removal_timeout, [&] {
    departure->transfer_leadership();
    if (parts_->view.leads.leads())
      departure->remove_self();
    return departure->is_removed();
  });
}

}  // namespace troupe::agent
