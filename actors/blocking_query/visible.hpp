// What of an answer its asker may see: one line for each kind of answer, and an answer without one
// does not compile. Rows go; what they would have said of others stays untouched.
#pragma once

#include "actors/request_rules.hpp"
#include "actors/runtime/authorize.hpp"

namespace troupe::actors::reads {

inline constexpr const char* hidden_secret = "<hidden>";

bool reads_entry(const caller& who, const m::TimelineEntry& entry);
// A query with neither a name nor a template is protected by its random ID, not by a rule.
bool has_acl_name(const m::PreparedQuery& query);

// Each tells whether it has left something out.
bool leave_visible(const caller& who, m::KvEntries& answer);
bool leave_visible(const caller& who, m::KvKeyNames& answer);
bool leave_visible(const caller& who, m::KvChanges& answer);
bool leave_visible(const caller& who, m::KvNews& answer);
bool leave_visible(const caller& who, m::Nodes& answer);
bool leave_visible(const caller& who, m::Services& answer);
bool leave_visible(const caller& who, m::ServiceNodes& answer);
bool leave_visible(const caller& who, m::NodeServices& answer);
bool leave_visible(const caller& who, m::HealthChecks& answer);
bool leave_visible(const caller& who, m::ServiceHealth& answer);
bool leave_visible(const caller& who, m::ServicesOverview& answer);
bool leave_visible(const caller& who, m::NodesOverview& answer);
bool leave_visible(const caller& who, m::NodeSummaries& answer);
bool leave_visible(const caller& who, m::Coordinates& answer);
bool leave_visible(const caller& who, m::Sessions& answer);
bool leave_visible(const caller& who, m::Timeline& answer);
bool leave_visible(const caller& who, m::TxnReadReply& answer);
bool leave_visible(const caller& who, m::ConfigEntries& answer);
bool leave_visible(const caller& who, m::PreparedQueries& answer);
bool leave_visible(const caller& who, m::PreparedQueryResult& answer);
bool leave_visible(const caller& who, m::PreparedQueryExplained& answer);
// Secrets of tokens are for those alone who may write them.
bool leave_visible(const caller& who, m::AclTokens& answer);
// Whoever may ask for these may see all of them.
inline bool leave_visible(const caller&, m::Usage&) {
  return false;
}
inline bool leave_visible(const caller&, m::DiscoveryChains&) {
  return false;
}
inline bool leave_visible(const caller&, m::ResolvedExports&) {
  return false;
}
inline bool leave_visible(const caller&, m::CatalogOverview&) {
  return false;
}
inline bool leave_visible(const caller&, m::AutopilotConfigurations&) {
  return false;
}
inline bool leave_visible(const caller&, m::CaRoots&) {
  return false;
}
inline bool leave_visible(const caller&, m::CaConfigurations&) {
  return false;
}
inline bool leave_visible(const caller&, m::CaConfigured&) {
  return false;
}
inline bool leave_visible(const caller&, m::CaSignedAuthority&) {
  return false;
}
inline bool leave_visible(const caller&, m::CaSigned&) {
  return false;
}
inline bool leave_visible(const caller&, m::Enrolled&) {
  return false;
}
inline bool leave_visible(const caller&, m::JoinToken&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclPolicies&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclRoles&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclAuthMethods&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclBindingRules&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclLoggedIn&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclCopy&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclNodeTrust&) {
  return false;
}
inline bool leave_visible(const caller&, m::AclRights&) {
  return false;
}

// Whether something was left out of which whoever asks is told. Fails with errc::forbidden if the
// token has gone while the query waited.
template <class Request>
m::result<bool> show_what_may_be_seen(const access_rules& rules, const Request& request,
                                      answer_to<Request>& answer) {
  if (!rules || is_for_everybody(request))
    return false;
  const auto who = rules->find(request.context());
  if (!who)
    return who.error();
  return leave_visible(**who, answer) && is_named(**who);
}

}  // namespace troupe::actors::reads
