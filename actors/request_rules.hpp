// Every request that a router takes, a line each: what answers it, who does, whether it may be sent
// again once it may have been carried out, and which permission it needs.
//
// To add one: its rule, and its name in the list at the end. Without a rule, or without a context
// that says who asks, it does not compile. Whoever answers it then has it in its interface.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>
#include <type_traits>

#include "actors/runtime/authorize.hpp"
#include "actors/runtime/authorize_writes.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/agent/agent.pb.h"
#include "messages/ca/connect.pb.h"
#include "messages/ca/enrollment.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/catalog/overview.pb.h"
#include "messages/catalog/timeline.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/cluster/replication.pb.h"
#include "messages/cluster/restore.pb.h"
#include "messages/command.pb.h"
#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/gossip/gossip.pb.h"
#include "messages/kv/kv.pb.h"
#include "messages/prepared_query/query.pb.h"
#include "messages/session/session.pb.h"
#include "messages/txn/txn.pb.h"

namespace troupe::actors {

namespace m = troupe::messages;

enum class answerer : std::uint8_t {
  // Of whichever server is asked.
  kv_shard,
  catalog,
  raft_peer,
  pools,
  archives,
  // Of the leader.
  log,
  session_keeper,
  autopilot,
  coordinates,
  // The router itself, of whichever node.
  router,
};

// Whether a request that may have been carried out may be sent again.
enum class repeat : std::uint8_t { allowed, only_if_not_sent };

template <class Answer, answerer who, repeat when = repeat::allowed>
struct answered {
  using answer = Answer;
  static constexpr answerer by = who;
  static constexpr repeat again = when;
  template <class Request>
  static bool is_for_the_leader(const Request&) {
    return who >= answerer::log && who < answerer::router;
  }
};

// Without `name` the whole resource is meant; else it is what of the request names the thing.
template <resource of, access wanted, auto name = nullptr>
struct needs {
  template <class Request>
  static m::result<void> permit(const Request& request, const asking& who) {
    if constexpr (std::is_same_v<decltype(name), std::nullptr_t>)
      return authorize(who.by, of, {}, wanted);
    else
      return authorize(who.by, of, std::invoke(name, request), wanted);
  }
};

// Whoever asks is shown what they may see: reads/visible.hpp.
struct shows_what_may_be_seen {
  template <class Request>
  static m::result<void> permit(const Request&, const asking&) {
    return {};
  }
};

// Keys under a prefix.
struct lists_keys {
  template <class Request>
  static m::result<void> permit(const Request& request, const asking& who) {
    // A replicator would take filtered keys for deleted ones, and delete its replicas.
    if (request.context().has_other_node()) {
      if (who.by.may.allow_under(resource::key, request.prefix(), access::read))
        return {};
      return denied(who.by, resource::key, request.prefix(), access::read);
    }
    if (!who.facts.lists_need_permission())
      return {};
    return authorize(who.by, resource::key, request.prefix(), access::list);
  }
};

// Whatever is shown, even a token that there is not.
struct for_everybody : shows_what_may_be_seen {
  static constexpr bool is_for_everybody = true;
};

template <class Request>
struct rule;
template <class Request>
using answer_to = typename rule<Request>::answer;

// -- the key/value store ---------------------------------------------------------

template <>
struct rule<m::KvGet> : answered<m::KvEntries, answerer::kv_shard>,
                        needs<resource::key, access::read, &m::KvGet::key> {};
template <>
struct rule<m::KvList> : answered<m::KvEntries, answerer::kv_shard>, lists_keys {};
template <>
struct rule<m::KvKeys> : answered<m::KvKeyNames, answerer::kv_shard>, lists_keys {};
template <>
struct rule<m::KvChangesQuery> : answered<m::KvChanges, answerer::kv_shard>, lists_keys {};
template <>
struct rule<m::KvNewsQuery> : answered<m::KvNews, answerer::kv_shard> {
  static m::result<void> permit(const m::KvNewsQuery& request, const asking& who) {
    return request.is_one_key() ? authorize(who.by, resource::key, request.prefix(), access::read)
                                : lists_keys::permit(request, who);
  }
};

// -- the catalog -------------------------------------------------------------------

template <>
struct rule<m::NodesQuery> : answered<m::Nodes, answerer::catalog>, shows_what_may_be_seen {};
template <>
struct rule<m::ServicesQuery> : answered<m::Services, answerer::catalog>, shows_what_may_be_seen {};
template <>
struct rule<m::ServiceNodesQuery> : answered<m::ServiceNodes, answerer::catalog>,
                                    shows_what_may_be_seen {};
template <>
struct rule<m::NodeServicesQuery> : answered<m::NodeServices, answerer::catalog>,
                                    shows_what_may_be_seen {};
template <>
struct rule<m::NodeChecksQuery> : answered<m::HealthChecks, answerer::catalog>,
                                  shows_what_may_be_seen {};
template <>
struct rule<m::ServiceChecksQuery> : answered<m::HealthChecks, answerer::catalog>,
                                     shows_what_may_be_seen {};
template <>
struct rule<m::ChecksInStateQuery> : answered<m::HealthChecks, answerer::catalog>,
                                     shows_what_may_be_seen {};
template <>
struct rule<m::ServiceHealthQuery> : answered<m::ServiceHealth, answerer::catalog>,
                                     shows_what_may_be_seen {};
template <>
struct rule<m::UsageQuery> : answered<m::Usage, answerer::catalog>,
                             needs<resource::operator_, access::read> {};
template <>
struct rule<m::ServicesOverviewQuery> : answered<m::ServicesOverview, answerer::catalog>,
                                        shows_what_may_be_seen {};
template <>
struct rule<m::NodesOverviewQuery> : answered<m::NodesOverview, answerer::catalog>,
                                     shows_what_may_be_seen {};
template <>
struct rule<m::NodeSummariesQuery> : answered<m::NodeSummaries, answerer::catalog>,
                                     shows_what_may_be_seen {};
template <>
struct rule<m::CatalogOverviewQuery> : answered<m::CatalogOverview, answerer::catalog>,
                                       needs<resource::operator_, access::read> {};
template <>
struct rule<m::CoordinatesQuery> : answered<m::Coordinates, answerer::catalog>,
                                   shows_what_may_be_seen {};
template <>
struct rule<m::NodeCoordinatesQuery>
    : answered<m::Coordinates, answerer::catalog>,
      needs<resource::node, access::read, &m::NodeCoordinatesQuery::node> {};
template <>
struct rule<m::UpdateCoordinate> : answered<m::Done, answerer::coordinates> {
  static m::result<void> permit(const m::UpdateCoordinate& request, const asking& who) {
    return authorize_name_write(who.by, resource::node, request.entry().node());
  }
};
// Public: every client needs them to trust anybody.
template <>
struct rule<m::CaRootsQuery> : answered<m::CaRoots, answerer::catalog>, for_everybody {};
template <>
struct rule<m::CaConfigurationQuery> : answered<m::CaConfigurations, answerer::catalog>,
                                       needs<resource::operator_, access::write> {};
template <>
struct rule<m::CaConfigure>
    : answered<m::CaConfigured, answerer::catalog, repeat::only_if_not_sent>,
      needs<resource::operator_, access::write> {};
template <>
struct rule<m::CaSign> : answered<m::CaSigned, answerer::catalog> {
  static m::result<void> permit(const m::CaSign& request, const asking& who) {
    return authorize_name_write(who.by, resource::service, request.service());
  }
};
template <>
struct rule<m::CaSignAuthority> : answered<m::CaSignedAuthority, answerer::catalog>,
                                  needs<resource::operator_, access::write> {};
// Whoever enrolls shows who they are by it.
template <>
struct rule<m::EnrollRequest> : answered<m::Enrolled, answerer::catalog>, for_everybody {};
// Whoever has one may become a server.
template <>
struct rule<m::JoinTokenRequest> : answered<m::JoinToken, answerer::catalog>,
                                   needs<resource::acl, access::write> {};

// -- sessions, transactions, prepared queries -----------------------------------------

template <>
struct rule<m::SessionInfo> : answered<m::Sessions, answerer::catalog>, shows_what_may_be_seen {};
template <>
struct rule<m::NodeSessions> : answered<m::Sessions, answerer::catalog>, shows_what_may_be_seen {};
template <>
struct rule<m::SessionList> : answered<m::Sessions, answerer::catalog>, shows_what_may_be_seen {};
template <>
struct rule<m::SessionRenew> : answered<m::Sessions, answerer::session_keeper> {
  static m::result<void> permit(const m::SessionRenew& request, const asking& who);
};
template <>
struct rule<m::TxnRead> : answered<m::TxnReadReply, answerer::catalog>, shows_what_may_be_seen {};
template <>
struct rule<m::PreparedQueriesQuery> : answered<m::PreparedQueries, answerer::catalog>,
                                       shows_what_may_be_seen {};
template <>
struct rule<m::PreparedQueryGet> : answered<m::PreparedQueries, answerer::catalog>,
                                   shows_what_may_be_seen {};
template <>
struct rule<m::PreparedQueryExecute> : answered<m::PreparedQueryResult, answerer::catalog>,
                                       shows_what_may_be_seen {};
template <>
struct rule<m::PreparedQueryExplain> : answered<m::PreparedQueryExplained, answerer::catalog>,
                                       shows_what_may_be_seen {};

// -- configuration entries -----------------------------------------------------------------

// Some are of one service, others of all.
struct entry_guard {
  resource of = resource::service;
  std::string name;
};
entry_guard guard_of_entry(const std::string& kind, const std::string& name);

template <>
struct rule<m::ConfigEntriesQuery> : answered<m::ConfigEntries, answerer::catalog> {
  static m::result<void> permit(const m::ConfigEntriesQuery& request, const asking& who);
};
template <>
struct rule<m::DiscoveryChainQuery>
    : answered<m::DiscoveryChains, answerer::catalog>,
      needs<resource::service, access::read, &m::DiscoveryChainQuery::service> {};
template <>
struct rule<m::ExportedServicesQuery> : answered<m::ResolvedExports, answerer::catalog>,
                                        needs<resource::mesh, access::read> {};

// -- the timeline -------------------------------------------------------------------------

template <>
struct rule<m::TimelineQuery> : answered<m::Timeline, answerer::catalog>, shows_what_may_be_seen {};

// -- access control ---------------------------------------------------------------------

template <>
struct rule<m::AclTokensQuery> : answered<m::AclTokens, answerer::catalog>,
                                 needs<resource::acl, access::read> {};
template <>
struct rule<m::AclTokenGet> : answered<m::AclTokens, answerer::catalog> {
  static m::result<void> permit(const m::AclTokenGet& request, const asking& who);
};
template <>
struct rule<m::AclPoliciesQuery> : answered<m::AclPolicies, answerer::catalog>,
                                   needs<resource::acl, access::read> {};
template <>
struct rule<m::AclPolicyGet> : answered<m::AclPolicies, answerer::catalog>,
                               needs<resource::acl, access::read> {};
template <>
struct rule<m::AclRolesQuery> : answered<m::AclRoles, answerer::catalog>,
                                needs<resource::acl, access::read> {};
template <>
struct rule<m::AclRoleGet> : answered<m::AclRoles, answerer::catalog>,
                             needs<resource::acl, access::read> {};
template <>
struct rule<m::AclAuthMethodsQuery> : answered<m::AclAuthMethods, answerer::catalog>,
                                      needs<resource::acl, access::read> {};
template <>
struct rule<m::AclBindingRulesQuery> : answered<m::AclBindingRules, answerer::catalog>,
                                       needs<resource::acl, access::read> {};
// Whoever logs in shows who they are by it.
template <>
struct rule<m::AclLogin> : answered<m::AclLoggedIn, answerer::catalog, repeat::only_if_not_sent>,
                           for_everybody {};
// Of the token that comes with it.
template <>
struct rule<m::AclRightsQuery> : answered<m::AclRights, answerer::catalog>, for_everybody {};

// Replicating tokens discloses their secrets.
template <>
struct rule<m::AclCopyQuery> : answered<m::AclCopy, answerer::catalog> {
  static m::result<void> permit(const m::AclCopyQuery& request, const asking& who) {
    return authorize(who.by, resource::acl, {},
                     request.without_tokens() ? access::read : access::write);
  }
};
template <>
struct rule<m::AclNodeTrustQuery> : answered<m::AclNodeTrust, answerer::catalog>,
                                    needs<resource::acl, access::read> {};
template <>
struct rule<m::AclReplicationQuery> : answered<m::AclReplication, answerer::router>, for_everybody {
  static bool is_for_the_leader(const m::AclReplicationQuery&) { return true; }
};
template <>
struct rule<m::AclRefusalsQuery> : answered<m::AclRefusals, answerer::router>,
                                   needs<resource::acl, access::read> {};

// -- every write ------------------------------------------------------------------------

template <>
struct rule<m::Propose> : answered<m::CommandResult, answerer::log, repeat::only_if_not_sent> {
  static m::result<void> permit(const m::Propose& request, const asking& who);
};

// All of the state, with its secrets.
template <>
struct rule<m::ReadArchive> : answered<m::ArchivePiece, answerer::archives>,
                              needs<resource::acl, access::write> {
  static bool is_for_the_leader(const m::ReadArchive& request) { return !request.stale(); }
};

// -- the servers and their pools ----------------------------------------------------------

template <>
struct rule<m::RaftStatusQuery> : answered<m::RaftStatus, answerer::raft_peer>, for_everybody {};
template <>
struct rule<m::AutopilotConfigurationQuery>
    : answered<m::AutopilotConfigurations, answerer::catalog>,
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
                              needs<resource::operator_, access::write> {};
template <>
struct rule<m::DatacenterMapsQuery> : answered<m::DatacenterMaps, answerer::pools>,
                                      for_everybody {};
template <>
struct rule<m::OperateKeyrings> : answered<m::Keyrings, answerer::pools> {
  static m::result<void> permit(const m::OperateKeyrings& request, const asking& who) {
    const bool reads = request.operation() == m::KeyringRequest::LIST;
    return authorize(who.by, resource::keyring, {}, reads ? access::read : access::write);
  }
};
template <>
struct rule<m::FireUserEvent> : answered<m::Done, answerer::pools> {
  static m::result<void> permit(const m::FireUserEvent& request, const asking& who);
};
template <>
struct rule<m::ReplicationStatusQuery> : answered<m::ReplicationStatus, answerer::router> {
  static bool is_for_the_leader(const m::ReplicationStatusQuery&) { return true; }
  static m::result<void> permit(const m::ReplicationStatusQuery& request, const asking& who) {
    if (request.sources_only())
      return authorize(who.by, resource::key, request.prefix(), access::write);
    return authorize(who.by, resource::operator_, {}, access::read);
  }
};
template <>
struct rule<m::DatacentersQuery> : answered<m::Datacenters, answerer::router>, for_everybody {};

// Whether a token is looked at before the request is answered.
template <class Request>
bool is_for_everybody(const Request&) {
  return requires {
    rule<Request>::is_for_everybody;
  };
}
// The first token, and the end of one's own.
inline bool is_for_everybody(const m::Propose& request) {
  return request.command().acl().has_bootstrap() ||
         request.command().acl().kind_case() == m::AclWrite::kLogout;
}
// Its own token, whatever that is.
inline bool is_for_everybody(const m::AclTokenGet& request) {
  return request.accessor_id().empty();
}

// -- all of them --------------------------------------------------------------------------

template <class Request>
concept says_who_asks = requires(const Request& request) {
  { request.context() } -> std::same_as<const m::RequestContext&>;
};

template <says_who_asks... Requests>
struct request_list {};

namespace detail {

template <answerer who, class... Requests>
struct answered_by {
  static_assert(((rule<Requests>::by == who) && ...), "its rule names another answerer");
  using type = request_list<Requests...>;
};

template <class... Lists>
struct joined;
template <class... Requests>
struct joined<request_list<Requests...>> {
  using type = request_list<Requests...>;
};
template <class... Some, class... More, class... Lists>
struct joined<request_list<Some...>, request_list<More...>, Lists...>
    : joined<request_list<Some..., More...>, Lists...> {};

template <answerer who>
struct requests_for;
template <>
struct requests_for<answerer::kv_shard>
    : answered_by<answerer::kv_shard, m::KvGet, m::KvList, m::KvKeys, m::KvChangesQuery,
                  m::KvNewsQuery> {};
template <>
struct requests_for<answerer::catalog>
    : answered_by<
          answerer::catalog, m::NodesQuery, m::ServicesQuery, m::ServiceNodesQuery,
          m::NodeServicesQuery, m::NodeChecksQuery, m::ServiceChecksQuery, m::ChecksInStateQuery,
          m::ServiceHealthQuery, m::ServicesOverviewQuery, m::NodesOverviewQuery,
          m::NodeSummariesQuery, m::CatalogOverviewQuery, m::UsageQuery, m::CoordinatesQuery,
          m::NodeCoordinatesQuery, m::CaRootsQuery, m::SessionInfo, m::NodeSessions, m::SessionList,
          m::TxnRead, m::PreparedQueriesQuery, m::PreparedQueryGet, m::PreparedQueryExecute,
          m::PreparedQueryExplain, m::AutopilotConfigurationQuery, m::AclTokensQuery,
          m::AclTokenGet, m::AclPoliciesQuery, m::AclPolicyGet, m::AclRolesQuery, m::AclRoleGet,
          m::AclRightsQuery, m::AclAuthMethodsQuery, m::AclBindingRulesQuery, m::AclLogin,
          m::AclCopyQuery, m::CaConfigurationQuery, m::CaConfigure, m::CaSign, m::CaSignAuthority,
          m::EnrollRequest, m::JoinTokenRequest, m::TimelineQuery, m::ConfigEntriesQuery,
          m::DiscoveryChainQuery, m::ExportedServicesQuery, m::AclNodeTrustQuery> {};
template <>
struct requests_for<answerer::raft_peer> : answered_by<answerer::raft_peer, m::RaftStatusQuery> {};
template <>
struct requests_for<answerer::pools>
    : answered_by<answerer::pools, m::DatacenterMapsQuery, m::OperateKeyrings, m::FireUserEvent> {};
template <>
struct requests_for<answerer::archives> : answered_by<answerer::archives, m::ReadArchive> {};
template <>
struct requests_for<answerer::log> : answered_by<answerer::log, m::Propose> {};
template <>
struct requests_for<answerer::session_keeper>
    : answered_by<answerer::session_keeper, m::SessionRenew> {};
template <>
struct requests_for<answerer::autopilot> : answered_by<answerer::autopilot, m::AutopilotStateQuery,
                                                       m::RaftServersQuery, m::OperateRaft> {};
template <>
struct requests_for<answerer::coordinates>
    : answered_by<answerer::coordinates, m::UpdateCoordinate> {};
template <>
struct requests_for<answerer::router>
    : answered_by<answerer::router, m::DatacentersQuery, m::AclReplicationQuery,
                  m::AclRefusalsQuery, m::ReplicationStatusQuery> {};

}  // namespace detail

// Those that one of the answerers answers.
template <answerer who>
using requests_for = typename detail::requests_for<who>::type;

using routed_requests =
    typename detail::joined<requests_for<answerer::kv_shard>, requests_for<answerer::catalog>,
                            requests_for<answerer::raft_peer>, requests_for<answerer::pools>,
                            requests_for<answerer::archives>, requests_for<answerer::log>,
                            requests_for<answerer::session_keeper>,
                            requests_for<answerer::autopilot>, requests_for<answerer::coordinates>,
                            requests_for<answerer::router>>::type;

}  // namespace troupe::actors
