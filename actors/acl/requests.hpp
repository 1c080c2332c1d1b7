// The requests of ACLs, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"

namespace troupe::actors {

template <>
struct rule<m::AclTokensQuery> : answered<m::AclTokens, answerer::state_reader>,
                                 needs<resource::acl, access::read> {
  static bool varies_by_caller(const m::AclTokensQuery& /*request*/) { return true; }
  static bool route(m::AclTokensQuery& request, router::router_state& router);
};

template <>
struct rule<m::AclTokenGet> : answered<m::AclTokens, answerer::state_reader> {
  static m::result<void> permit(const m::AclTokenGet& request, const asking& who);
  static constexpr bool uses_token = true;
  static constexpr bool describes_token = true;
  // The caller's own token, whatever that is.
  static bool is_public(const m::AclTokenGet& request) { return request.accessor_id().empty(); }
  static bool varies_by_caller(const m::AclTokenGet& /*request*/) { return true; }
  static bool route(m::AclTokenGet& request, router::router_state& router);
  static agent_scope scope(const m::AclTokenGet& request, const m::OtherNode& agent);
};

template <>
struct rule<m::AclPoliciesQuery> : answered<m::AclPolicies, answerer::state_reader>,
                                   needs<resource::acl, access::read> {};

template <>
struct rule<m::AclPolicyGet> : answered<m::AclPolicies, answerer::state_reader>,
                               needs<resource::acl, access::read> {};

template <>
struct rule<m::AclRolesQuery> : answered<m::AclRoles, answerer::state_reader>,
                                needs<resource::acl, access::read> {};

template <>
struct rule<m::AclRoleGet> : answered<m::AclRoles, answerer::state_reader>,
                             needs<resource::acl, access::read> {};

template <>
struct rule<m::AclAuthMethodsQuery> : answered<m::AclAuthMethods, answerer::state_reader> {
  static bool is_public(const m::AclAuthMethodsQuery& request) { return request.for_login(); }
  static m::result<void> permit(const m::AclAuthMethodsQuery& request, const asking& who) {
    return is_public(request) ? m::result<void>()
                              : authorize(who.by, resource::acl, {}, access::read);
  }
  static bool varies_by_caller(const m::AclAuthMethodsQuery& /*request*/) { return true; }
};

template <>
struct rule<m::AclBindingRulesQuery> : answered<m::AclBindingRules, answerer::state_reader>,
                                       needs<resource::acl, access::read> {};

// Whoever logs in shows who they are by it.
template <>
struct rule<m::AclLogin>
    : answered<m::AclLoggedIn, answerer::state_reader, repeat::only_if_not_sent>, for_everybody {
  static bool route(m::AclLogin& request, router::router_state& router);
};

// Of the token that comes with it. It waits beside a client agent's cached catalog queries, so that
// the agent learns of a grant before the rows that it would otherwise filter out again.
template <>
struct rule<m::AclRightsQuery> : answered<m::AclRights, answerer::catalog>, for_everybody {
  static constexpr bool uses_token = true;
  static constexpr bool describes_token = true;
  // Every client agent follows the servers' ACL settings; that is no API caller's request.
  static bool is_rate_limited(const m::AclRightsQuery& request) {
    return !request.options().cache().use() || !request.context().token().empty();
  }
};

// Replicating tokens discloses their secrets.
template <>
struct rule<m::AclCopyQuery> : answered<m::AclCopy, answerer::state_reader> {
  static m::result<void> permit(const m::AclCopyQuery& request, const asking& who) {
    return authorize(who.by, resource::acl, {},
                     request.without_tokens() ? access::read : access::write);
  }
};

template <>
struct rule<m::AclNodeTrustQuery> : answered<m::AclNodeTrust, answerer::state_reader>,
                                    needs<resource::acl, access::read> {
  static bool route(m::AclNodeTrustQuery& request, router::router_state& router);
};

template <>
struct rule<m::AclReplicationQuery> : answered<m::AclReplication, answerer::router>, for_everybody {
  static bool is_for_the_leader(const m::AclReplicationQuery&) { return true; }
  static early_response<answer> settle(m::AclReplicationQuery& request,
                                       const router::settling& here);
};

template <>
struct rule<m::AclRefusalsQuery> : answered<m::AclRefusals, answerer::router>,
                                   needs<resource::acl, access::read> {
  static bool route(m::AclRefusalsQuery& request, router::router_state& router);
};

using acl_requests =
    request_list<m::AclTokensQuery, m::AclTokenGet, m::AclPoliciesQuery, m::AclPolicyGet,
                 m::AclRolesQuery, m::AclRoleGet, m::AclAuthMethodsQuery, m::AclBindingRulesQuery,
                 m::AclLogin, m::AclRightsQuery, m::AclCopyQuery, m::AclNodeTrustQuery,
                 m::AclReplicationQuery, m::AclRefusalsQuery>;

// ACL filters: see blocking_query/visible.hpp.
bool leave_visible(const caller& who, m::AclTokens& answer);
bool leave_visible(const caller& who, m::AclAuthMethods& answer);
// A caller that may ask for these may see all of them.
inline bool leave_visible(const caller& /*who*/, m::AclPolicies& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::AclRoles& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::AclBindingRules& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::AclLoggedIn& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::AclCopy& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::AclNodeTrust& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::AclRights& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
