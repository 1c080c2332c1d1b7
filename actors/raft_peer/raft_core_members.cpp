// A leader's servers come and go, one at a time (4), and its leadership is handed over (3.10).
#include <algorithm>
#include <string>
#include <utility>

#include "actors/raft_peer/raft_core.hpp"
#include "actors/raft_peer/seeded_fault.hpp"
#include "messages/ensure.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/raft.hpp"
#include "messages/version.hpp"

namespace troupe::actors::raft {

using messages::errc;
using messages::failure;
using messages::log_index;
using messages::LogEntry;
using messages::RaftConfiguration;
using messages::RaftMessage;
using messages::RaftServer;
using messages::result;
using messages::server_id;

namespace {

// A server that is to vote and of which nothing is heard for so many election timeouts stays
// without a vote.
constexpr int silent_timeouts_max = 10;

RaftServer* find_in(RaftConfiguration& servers, const std::string& id) {
  for (auto& server : *servers.mutable_servers()) {
    if (server.id() == id)
      return &server;
  }
  return nullptr;
}

void put_into(RaftConfiguration& servers, const RaftServer& server) {
  if (auto* there = find_in(servers, server.id()))
    *there = server;
  else
    *servers.add_servers() = server;
}

}  // namespace

failure raft_core::not_leader() const {
  const auto known = status().leader;
  return {errc::not_leader, known ? known->value : std::string{}};
}

bool raft_core::is_free() const {
  const bool knows_of_none = configuration().servers().empty() || is_bootstrapped_;
  return log_.last().index.value == 0 && knows_of_none && !hard_state_.has_first_servers();
}

result<void> raft_core::bootstrap(RaftConfiguration servers, time_point now, bool stand_at_once) {
  if (begins_a_datacenter() && servers.SerializeAsString() == configuration().SerializeAsString())
    return {};
  if (!is_free())
    return failure{errc::conflict, "this server is already part of a cluster"};
  if (servers.servers_size() > static_cast<int>(messages::limits::raft_servers_max)) {
    messages::limit_reached<"raft_servers_max">();
    return failure{errc::bad_request, "too many servers"};
  }
  servers_ = configuration_history({0}, std::move(servers));
  is_bootstrapped_ = true;
  const auto due = is_only_voter() || stand_at_once ? now : draw_election_due(now);
  role_ = follower{.leader = {}, .election_due = due};
  return {};
}

// -- servers ------------------------------------------------------------------------

// 4.1, and the rule that was found missing in it later: a leader first commits an entry of its own
// term, so that a change of its predecessor's is either committed or gone.
result<void> raft_core::may_change_servers() const {
  const auto* lead = std::get_if<leader>(&role_);
  if (!lead)
    return not_leader();
  if (lead->handing_over)
    return failure{errc::unavailable, "leadership transfer in progress"};
  const bool is_under_way =
      commit_index_ < lead->own_term_index || configuration_index() > commit_index_;
  if (is_under_way && !is_seeded(seeded_fault::changes_servers_two_at_a_time))
    return failure{errc::unavailable, "another Raft configuration change is in progress"};
  return {};
}

result<void> raft_core::add_server(const RaftServer& server, time_point now) {
  if (auto may = may_change_servers(); !may)
    return may;
  if (server.id().empty())
    return failure{errc::bad_request, "a server ID is required"};
  auto servers = configuration();
  const auto* there = find_in(servers, server.id());
  const bool is_voter_now = there && !there->non_voter();
  if (!there && servers.servers_size() >= static_cast<int>(messages::limits::raft_servers_max)) {
    messages::limit_reached<"raft_servers_max">();
    return failure{errc::bad_request, "too many servers"};
  }
  if (is_voter_now && server.non_voter() && servers_.voters().size() == 1)
    return failure{errc::bad_request, "the last voter cannot be demoted"};
  if (server.non_voter() || is_voter_now) {
    auto& joining = std::get<leader>(role_).joining;
    if (joining && joining->server.id() == server.id())
      joining.reset();
    put_into(servers, server);
    change_servers(std::move(servers));
    return {};
  }
  if (auto& joining = std::get<leader>(role_).joining;
      joining && joining->server.id() != server.id())
    return failure{errc::unavailable, "another server is being promoted to voter"};
  if (!there) {
    auto first = server;
    first.set_non_voter(true);
    put_into(servers, first);
    change_servers(std::move(servers));
  }
  std::get<leader>(role_).joining =
      catch_up{.server = server, .round_end = log_.last().index, .round_since = now};
  advance_catch_up(server.id(), now);
  return {};
}

result<void> raft_core::remove_server(const server_id& id) {
  if (auto may = may_change_servers(); !may)
    return may;
  if (servers_.voters().size() == 1 && is_voter(id.value))
    return failure{errc::bad_request, "the last voter cannot be removed"};
  RaftConfiguration servers;
  servers.set_feature_level(configuration().feature_level());
  for (const auto& server : configuration().servers()) {
    if (server.id() != id.value)
      *servers.add_servers() = server;
  }
  auto& joining = std::get<leader>(role_).joining;
  if (joining && joining->server.id() == id.value)
    joining.reset();
  change_servers(std::move(servers));
  return {};
}

result<void> raft_core::finalize_upgrade(log_index checked_configuration) {
  if (!std::holds_alternative<leader>(role_))
    return not_leader();
  if (configuration().feature_level() >= messages::log_vocabulary)
    return {};
  if (auto may = may_change_servers(); !may)
    return may;
  if (checked_configuration != configuration_index())
    return failure{errc::unavailable, "the Raft configuration has just changed: try again"};
  auto servers = configuration();
  servers.set_feature_level(messages::log_vocabulary);
  change_servers(std::move(servers));
  return {};
}

bool raft_core::keeps_quorum_without(const server_id& id, time_point since,
                                     log_index stored) const {
  const auto* lead = std::get_if<leader>(&role_);
  const auto& voters = servers_.voters();
  if (!lead || !is_voter(id.value) || voters.size() == 1)
    return true;
  const auto live = std::ranges::count_if(voters, [&](const std::string& voter) {
    if (voter == id.value)
      return false;
    if (voter == options_.self.value)
      return log_.durable_index() >= stored;
    const auto& peer = lead->peers.at(voter);
    return peer.can_vote() && peer.echoed_send_time() >= since && peer.match_index() >= stored;
  });
  return 2 * live > std::ssize(voters) - 1;
}

void raft_core::change_servers(RaftConfiguration servers) {
  auto data = servers.SerializeAsString();
  if (data != configuration().SerializeAsString())
    append_own(LogEntry::CONFIGURATION, std::move(data), 0);
}

void raft_core::sync_peers() {
  auto& peers = std::get<leader>(role_).peers;
  std::erase_if(peers, [this](const auto& one) { return !servers_.find(one.first); });
  // A quarter leaves most of a lease for the heartbeat interval and the way back.
  const send_window window(options_.send_window_bytes_min, options_.election_timeout_min / 4);
  for (const auto& server : configuration().servers()) {
    if (server.id() != options_.self.value)
      peers.try_emplace(server.id(), log_index{log_.last().index.value + 1}, window);
  }
}

// 4.2.1: in rounds, each up to where the log ended when it began. When one was shorter than an
// election timeout, what is missing will not keep anybody waiting for longer.
void raft_core::advance_catch_up(const std::string& id, time_point now) {
  auto& lead = std::get<leader>(role_);
  if (!lead.joining || lead.joining->server.id() != id || lead.joining->is_done)
    return;
  auto& joining = *lead.joining;
  const auto peer = lead.peers.find(id);
  if (peer == lead.peers.end() || peer->second.match_index() < joining.round_end)
    return;
  joining.is_done = now - joining.round_since < options_.election_timeout_min;
  joining.round_end = log_.last().index;
  joining.round_since = now;
}

void raft_core::advance_servers(time_point now) {
  auto& lead = std::get<leader>(role_);
  if (!lead.joining)
    return;
  const auto peer = lead.peers.find(lead.joining->server.id());
  const auto heard = peer == lead.peers.end() ? time_point::min() : peer->second.echoed_send_time();
  const auto silent_since = std::max(heard, lead.joining->round_since);
  if (peer == lead.peers.end() ||
      now >= silent_since + silent_timeouts_max * options_.election_timeout_max) {
    lead.joining.reset();
    return;
  }
  if (!lead.joining->is_done || !may_change_servers())
    return;
  // Only a leader can end a refill, and electing one might need this server's vote.
  if (!peer->second.can_vote())
    return;
  // It acknowledges entries before it stops at them, so its vote could cost the quorum.
  const auto level = configuration().feature_level();
  if (peer->second.vocabulary().value_or(0) < level)
    return;
  auto servers = configuration();
  put_into(servers, lead.joining->server);
  lead.joining.reset();
  change_servers(std::move(servers));
}

std::optional<server_id> raft_core::catching_up() const {
  const auto* lead = std::get_if<leader>(&role_);
  if (!lead || !lead->joining)
    return std::nullopt;
  return server_id{lead->joining->server.id()};
}

// 4.2.2: a leader that is no voter any more leads until that is committed, and lets another one
// stand at once.
void raft_core::step_down_if_removed(time_point now) {
  if (is_voter(options_.self.value) || configuration_index() > commit_index_)
    return;
  if (const auto next = furthest_voter(); !next.empty())
    tell_to_stand(next);
  become_follower(std::nullopt, now);
}

// -- the transfer of leadership --------------------------------------------------------

result<void> raft_core::transfer_leadership(const std::optional<server_id>& to, time_point now) {
  auto* lead = std::get_if<leader>(&role_);
  if (!lead)
    return not_leader();
  if (lead->handing_over)
    return failure{errc::unavailable, "leadership transfer in progress"};
  const auto chosen = to ? to->value : furthest_voter();
  if (chosen == options_.self.value || !is_voter(chosen))
    return failure{errc::bad_request, "cannot find a voter to transfer leadership to"};
  lead->handing_over =
      handover{.to = chosen, .due = now + options_.election_timeout_max, .told = false};
  return {};
}

bool raft_core::is_handing_over() const {
  const auto* lead = std::get_if<leader>(&role_);
  return lead && lead->handing_over;
}

// Empty: there is none but this server.
std::string raft_core::furthest_voter() const {
  std::string furthest;
  log_index match{};
  for (const auto& [id, progress] : std::get<leader>(role_).peers) {
    if (is_voter(id) && (furthest.empty() || progress.match_index() > match)) {
      furthest = id;
      match = progress.match_index();
    }
  }
  return furthest;
}

// With every heartbeat again, for one may be lost.
void raft_core::advance_handover(time_point now) {
  auto& lead = std::get<leader>(role_);
  if (!lead.handing_over || (lead.handing_over->told && !lead.heartbeat_wanted))
    return;
  const auto peer = lead.peers.find(lead.handing_over->to);
  if (peer == lead.peers.end())
    return give_up_handover();
  // A proposal that is uncommitted when the leader steps down fails. On a stalled disk all do.
  if (std::min(peer->second.match_index(), commit_index_) < log_.last().index &&
      !is_disk_stalled(now))
    return;
  lead.handing_over->told = true;
  tell_to_stand(lead.handing_over->to);
}

void raft_core::tell_to_stand(const std::string& to) {
  RaftMessage message;
  auto& request = *message.mutable_timeout_now();
  request.set_term(hard_state_.term());
  request.set_last_log_index(log_.last().index.value);
  request.set_last_log_term(log_.last().term.value);
  send_now(to, std::move(message));
}

// The one that was told may still stand, and voters would not hold back their votes for our lease.
// Once a majority has an entry more than it, they will not vote for it.
void raft_core::give_up_handover() {
  auto& lead = std::get<leader>(role_);
  const bool was_told = lead.handing_over->told;
  lead.handing_over.reset();
  if (!was_told)
    return;
  append_own(LogEntry::NOOP, {}, 0);
  lead.lease_from = log_.last().index;
}

}  // namespace troupe::actors::raft
