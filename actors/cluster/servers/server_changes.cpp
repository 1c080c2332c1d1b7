#include "actors/cluster/servers/server_changes.hpp"

namespace troupe::actors::servers {

using messages::RaftConfiguration;
using messages::RaftServer;

namespace {

const RaftServer* find(const RaftConfiguration& all, const std::string& id) {
  for (const auto& server : all.servers()) {
    if (server.id() == id)
      return &server;
  }
  return nullptr;
}

// A server that was wiped comes back at its address with another id, and its old one never will.
bool is_replaced(const RaftServer& server, const server_list& members) {
  for (const auto& [id, member] : members.by_id()) {
    if (member.is_alive && id != server.id() &&
        member.as_raft_server().address() == server.address())
      return true;
  }
  return false;
}

// What is to stand there of the member; unset: it does.
std::optional<RaftServer> wanted_entry(const RaftConfiguration& now, const server_member& member) {
  const auto* there = find(now, member.id);
  auto wanted = member.as_raft_server();
  // An older server learns from the log that it must be upgraded, and stops.
  if (member.feature_level < now.feature_level())
    wanted.set_non_voter(true);
  if (!there)
    return wanted;
  // A voter that is to be a mere replica is not demoted: it was started anew with another option,
  // and a majority may rest on it.
  wanted.set_non_voter(wanted.non_voter() && there->non_voter());
  const bool is_there = there->node() == wanted.node() && there->address() == wanted.address() &&
                        there->non_voter() == wanted.non_voter();
  return is_there ? std::nullopt : std::optional(wanted);
}

}  // namespace

std::optional<server_change> next_change(const RaftConfiguration& now, const server_list& members,
                                         const std::string& self,
                                         const std::set<std::string>& postponed) {
  for (const auto& server : now.servers()) {
    const auto gone = members.gone().find(server.id());
    const bool has_successor = is_replaced(server, members);
    const bool is_gone = has_successor || gone != members.gone().end();
    const auto member = members.by_id().find(server.id());
    const bool is_here = member != members.by_id().end() && member->second.is_alive;
    if (server.id() != self && is_gone && !is_here && !postponed.contains(server.id()))
      return server_change{server, true, !has_successor && gone->second.has_expired};
  }
  for (const auto& [id, member] : members.by_id()) {
    const auto wanted =
        member.is_alive && !postponed.contains(id) ? wanted_entry(now, member) : std::nullopt;
    if (wanted)
      return server_change{*wanted, false};
  }
  return std::nullopt;
}

}  // namespace troupe::actors::servers
