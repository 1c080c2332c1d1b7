// The requests of a datacenter's servers and snapshots, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/monitor.pb.h"
#include "messages/cluster/restore.pb.h"

namespace troupe::actors {

template <>
struct rule<m::RaftStatusQuery> : answered<m::RaftStatus, answerer::raft_peer>, for_everybody {
  static constexpr rate_class rate = rate_class::exempt;  // operators must reach a server
};

template <>
struct rule<m::AutopilotConfigurationQuery>
    : answered<m::AutopilotConfigurations, answerer::state_reader>,
      needs<resource::operator_, access::read> {};

template <>
struct rule<m::AutopilotStateQuery> : answered<m::AutopilotState, answerer::autopilot>,
                                      needs<resource::operator_, access::read> {};

template <>
struct rule<m::RaftServersQuery> : answered<m::RaftServerRows, answerer::autopilot>,
                                   needs<resource::operator_, access::read> {
  static bool is_for_the_leader(const m::RaftServersQuery& request) { return !request.stale(); }
};

template <>
struct rule<m::OperateRaft> : answered<m::Done, answerer::autopilot, repeat::only_if_not_sent>,
                              needs<resource::operator_, access::write> {
  static constexpr rate_class rate = rate_class::write;
};

// Any server gathers it, because the leader may not be upgraded yet. Clients need node:read.
template <>
struct rule<m::UpgradeStatusQuery> : answered<m::UpgradeStatus, answerer::autopilot>,
                                     needs<resource::operator_, access::read> {
  static bool is_for_the_leader(const m::UpgradeStatusQuery& /*request*/) { return false; }
  static bool route(m::UpgradeStatusQuery& request, router::router_state& router);
};

template <>
struct rule<m::FinalizeUpgrade> : answered<m::RaftServersChanged, answerer::log>,
                                  needs<resource::operator_, access::write> {
  static constexpr rate_class rate = rate_class::write;
  static bool is_for_the_leader(const m::FinalizeUpgrade& request) {
    return request.configuration_index() != 0;
  }
  static bool route(m::FinalizeUpgrade& request, router::router_state& router);
};

// Each cluster checks the token against its own ACLs.
template <>
struct rule<m::DiscardCluster>
    : answered<m::ClusterDiscarded, answerer::cluster_monitor, repeat::only_if_not_sent>,
      needs<resource::operator_, access::write> {
  static constexpr rate_class rate = rate_class::exempt;
  static bool is_for_the_leader(const m::DiscardCluster& request) {
    return !request.has_successor();
  }
};

// All of the state, with its secrets.
template <>
struct rule<m::ReadArchive> : answered<m::ArchivePiece, answerer::archives>,
                              needs<resource::acl, access::write> {
  static bool is_for_the_leader(const m::ReadArchive& request) { return !request.stale(); }
  // A snapshot counts once, however many pieces it has.
  static bool is_rate_limited(const m::ReadArchive& request) { return request.archive().empty(); }
};

using cluster_requests =
    request_list<m::RaftStatusQuery, m::AutopilotConfigurationQuery, m::AutopilotStateQuery,
                 m::RaftServersQuery, m::OperateRaft, m::ReadArchive, m::UpgradeStatusQuery,
                 m::FinalizeUpgrade, m::DiscardCluster>;

// ACL filters: see blocking_query/visible.hpp.
// A caller that may ask for these may see all of them.
inline bool leave_visible(const caller& /*who*/, m::AutopilotConfigurations& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
