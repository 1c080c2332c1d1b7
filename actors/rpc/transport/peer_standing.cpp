#include "actors/rpc/transport/peer_standing.hpp"

#include <chrono>

#include <fmt/core.h>

#include "actors/cluster_view/condition_kinds.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"
#include "messages/cluster/monitor.pb.h"
#include "messages/command.pb.h"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors::link {

namespace {

constexpr std::chrono::seconds refusal_lifetime{8};

// Unset: none is enough.
std::optional<history::access> needed_access(const request_type& type,
                                             const request_type::message& request) {
  using enum history::access;
  const auto& context = type.context(request);
  if (request.GetDescriptor() == m::DiscardCluster::descriptor())
    return static_cast<const m::DiscardCluster&>(request).has_successor() ? none : operate;
  if (context.any_cluster())
    return operate;
  // The agents' catalog sync, so that the catalog is not empty when the cluster is adopted.
  const auto sync = context.has_other_node() ? std::optional(register_services) : std::nullopt;
  if (request.GetDescriptor() == m::Propose::descriptor())
    return static_cast<const m::Propose&>(request).command().has_restore() ? operate : sync;
  switch (type.is.by) {
    case answerer::catalog: {
      const auto* options = type.options(request);
      return options != nullptr && !options->cache().use() ? sync : std::nullopt;
    }
    case answerer::kv_shard:
    case answerer::state_reader:
    case answerer::session_keeper:
      return std::nullopt;
    default:
      return operate;
  }
}

bool follows_another(const leadership& server, const m::SeenState& seen) {
  if (!seen.has_epoch())  // an agent of 0.12.0 leaves the decision to the server
    return seen.pinned() && seen.cluster_id() != server.cluster_id() &&
           !server.facts().is_adopted && !server.seen().settings().disposable_data.value_or(false);
  const m::history_id theirs{seen.cluster_id(), seen.generation()};
  return seen.pinned() ? theirs != server.history()
                       : theirs.cluster != 0 && !history::is_same(theirs, server.history());
}

// The sender finds out whether that is a rollback, and then asks again.
bool lacks_seen_log(const leadership& server, const m::SeenState& seen) {
  const m::log_mark log{seen.log_index(), seen.term_start(), seen.term_stamp()};
  return server.never_committed(log.index) ||
         (history::contradict(log, server.facts().log) && !is_outdated(server));
}

}  // namespace

m::result<void> check_history(const leadership& server, const std::string& datacenter,
                              const m::SeenState& seen, const request_type& type,
                              request_type::message& request) {
  auto& context = type.mutable_context(request);
  const bool is_local = context.datacenter().empty() || context.datacenter() == datacenter;
  if (follows_another(server, seen)) {
    const auto granted = seen.has_epoch() ? static_cast<history::access>(seen.access())
                                          : history::access::register_services;
    const auto needed = is_local ? needed_access(type, request) : history::access::operate;
    const auto own = m::history_text(server.history());
    const auto theirs = m::history_text({seen.cluster_id(), seen.generation()});
    // Those agents may have no token with which to report it.
    if (granted == history::access::register_services && server.leader_known())
      process_conditions().raise(
          {condition_kinds::cluster_refused, datacenter,
           fmt::format("Agents refuse cluster {} of {}", own, datacenter),
           fmt::format("They follow cluster {}, which is down", theirs), true},
          refusal_lifetime);
    if (needed && granted >= *needed)
      return {};
    if (server.cluster_id() == 0)
      return m::failure{m::errc::no_leader, "No cluster leader", m::error_reason::state_incomplete};
    if (history::is_later_recovery({seen.cluster_id(), seen.generation()}, server.history()))
      return m::failure{
          m::errc::no_leader,
          fmt::format("No cluster leader: the servers belong to cluster {}, which the recovered "
                      "cluster {} has replaced; start that one's servers",
                      own, theirs),
          m::error_reason::other_cluster};
    return m::failure{
        m::errc::no_leader,
        fmt::format("No cluster leader: the servers form a new cluster ({}, was {}); restore a "
                    "snapshot, or run `troupe operator cluster accept` on one of them",
                    own, theirs),
        m::error_reason::other_cluster};
  }
  if (lacks_seen_log(server, seen))
    return m::failure{m::errc::no_leader,
                      "No cluster leader: the server lacks writes that this agent has seen, as on "
                      "an old or copied disk; start the current servers, or accept the loss with "
                      "`troupe operator cluster accept` on it",
                      m::error_reason::other_cluster};
  const auto theirs = position_of(seen);
  if (is_local && (is_older(applied_position(server), theirs) || !server.is_complete()) &&
      !is_older(theirs, position_of(context.seen())))
    set_position(*context.mutable_seen(), theirs);
  return {};
}

bool is_rival_leader(const leadership& server, const m::SeenState& seen,
                     const m::RaftMessage& message) {
  return (message.has_append_entries() || message.has_install_snapshot()) && !is_outdated(server) &&
         !history::is_same_term({0, seen.term_start(), seen.term_stamp()}, server.facts().log);
}

bool is_node_write(const request_type& type, const request_type::message& request) {
  return type.context(request).has_other_node() && type.options(request) == nullptr &&
         type.is_for_the_leader(request);
}

m::failure node_conflict_failure(const std::string& holder) {
  return {m::errc::conflict,
          "the live agent at " + holder +
              " has this node's name or ID. If this node has moved from there, this ends once "
              "gossip finds that address dead. Otherwise give the copy its own node_name and an "
              "empty data directory",
          m::error_reason::node_conflict};
}

void report_node_conflict(const std::string& node, const std::string& address,
                          const std::string& holder) {
  if (holder.empty())
    return process_conditions().clear(condition_kinds::node_conflict, address);
  process_conditions().raise(
      {condition_kinds::node_conflict,
       address,
       fmt::format("The agent {} at {} has the node name or ID of the one at {}", m::go_quote(node),
                   address, holder),
       {},
       true},
      2 * refusal_lifetime);
}

}  // namespace troupe::actors::link
