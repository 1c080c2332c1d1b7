#include "deploy/agent/node/raft_departure.hpp"

#include <algorithm>

#include <caf/scoped_actor.hpp>
#include <fmt/format.h>
#include <poll.h>

#include "actors/authorization/own_request.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/limits/shutdown.hpp"

namespace troupe::agent {

using messages::RaftStatus;

namespace {

constexpr std::chrono::seconds raft_status_timeout{1};

std::size_t voters_besides(const RaftStatus& status, const std::string& id) {
  return std::ranges::count_if(status.configuration().servers(), [&](const auto& server) {
    return !server.non_voter() && server.id() != id;
  });
}

}  // namespace

bool poll_until(caf::actor_system& system, std::chrono::nanoseconds timeout,
                const std::function<bool()>& condition) {
  using std::chrono::milliseconds;
  const auto deadline = system.clock().now() + timeout;
  for (milliseconds pause{1}; !condition();
       pause = std::min(pause + milliseconds{1}, milliseconds{50})) {
    if (system.clock().now() >= deadline)
      return false;
    // Not caf::after, which waits by the wall clock: a step back would hang the shutdown.
    ::poll(nullptr, 0, static_cast<int>(pause.count()));
  }
  return true;
}

// A server that is leaving too stops responding shortly before its removal is known here.
messages::result<void> raft_departure::check_leave() const {
  messages::result<void> checked;
  poll_until(*system_, messages::limits::leave_quorum_timeout, [&] {
    const bool is_first = static_cast<bool>(checked);
    checked = check_quorum_after_leave();
    if (is_first && !checked)
      actors::log::info("agent: waiting for a quorum of the remaining voters before leaving");
    return static_cast<bool>(checked);
  });
  return checked;
}

messages::result<void> raft_departure::check_quorum_after_leave() const {
  const auto own = status_of(id_);
  if (!own)
    return messages::failure{messages::errc::unavailable, "cannot leave: Raft does not respond"};
  const auto live = other_voters(*own);
  const auto remaining = voters_besides(*own, id_);
  if (2 * live.size() > remaining || is_removed(*own, live))
    return {};
  return messages::failure{
      messages::errc::conflict,
      fmt::format("cannot leave: {} of the {} remaining voters respond, which is no quorum. Check "
                  "whether this server is cut off from them. Otherwise restart or remove the "
                  "failed servers first, or stop this one with SIGTERM",
                  live.size(), remaining)};
}

void raft_departure::transfer_leadership() const {
  const auto own = status_of(id_);
  if (!own || !own->is_leader())
    return;
  auto candidates = other_voters(*own);
  const bool has_quorum = 2 * (candidates.size() + 1) > voters_besides(*own, id_) + 1;
  std::erase_if(candidates, [](const auto& one) {
    return one.second.stopping() || one.second.refilling() || one.second.storage_stalled();
  });
  if (!has_quorum || candidates.empty())
    return;
  messages::TransferRaftLeadership request;
  request.set_id(std::ranges::max_element(candidates, {}, [](const auto& one) {
                   return one.second.applied_index();
                 })->first);
  actors::log::info("agent: transferring leadership: to={}", request.id());
  // The response is of no use: it precedes the election, and is late if the successor exits.
  caf::scoped_actor asking{*system_};
  asking->send(caf::actor_cast<caf::actor>(peer_), request);
  const bool has_ended = poll_until(*system_, messages::limits::shutdown_transfer_timeout, [&] {
    const auto now = status_of(id_);
    return !now || (now->term() > own->term() && !now->leader_id().empty()) ||
           !status_of(request.id());
  });
  if (!has_ended)
    actors::log::warn("agent: timed out transferring leadership");
}

void raft_departure::remove_self() const {
  messages::RemoveRaftServer request;
  request.set_id(id_);
  caf::scoped_actor asking{*system_};
  asking->request(peer_, messages::limits::leave_removal_timeout, request)
      .receive([](const messages::RaftServersChanged&) {},
               [](const caf::error&) {});  // is_removed() has the outcome
}

bool raft_departure::is_removed() const {
  const auto own = status_of(id_);
  return own && is_removed(*own, other_voters(*own));
}

// A follower is not sent the entry that removes it, so it has to ask the others.
bool raft_departure::is_removed(const RaftStatus& own, const statuses& others) const {
  const auto proves_it = [&](const RaftStatus& status) {
    const auto& servers = status.configuration().servers();
    return !servers.empty() && status.configuration_index() >= own.configuration_index() &&
           status.configuration_index() <= status.commit_index() &&
           std::ranges::none_of(servers, [this](const auto& one) { return one.id() == id_; });
  };
  return voters_besides(own, id_) == 0 || proves_it(own) ||
         std::ranges::any_of(others, [&](const auto& one) { return proves_it(one.second); });
}

std::optional<RaftStatus> raft_departure::status_of(const std::string& id) const {
  const auto link = servers_->find({id});
  std::optional<RaftStatus> status;
  if (!link && id != id_)
    return status;
  caf::scoped_actor asking{*system_};
  asking
      ->request(link ? link->raft_peer : actors::distant_raft_peer_actor(peer_),
                raft_status_timeout, actors::as_this_node<messages::RaftStatusQuery>())
      .receive([&](RaftStatus& known) { status = std::move(known); }, [](const caf::error&) {});
  return status;
}

raft_departure::statuses raft_departure::other_voters(const RaftStatus& own) const {
  statuses found;
  for (const auto& server : own.configuration().servers()) {
    if (server.non_voter() || server.id() == id_)
      continue;
    if (auto status = status_of(server.id()))
      found.emplace(server.id(), *std::move(status));
  }
  return found;
}

}  // namespace troupe::agent
