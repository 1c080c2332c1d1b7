#include "actors/acl/acl_queries.hpp"

#include <algorithm>

#include "actors/acl/login.hpp"
#include "messages/acl/built_in.hpp"
#include "storage/acl/acl_copy.hpp"
#include "storage/acl/node_trust.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/acl/read_permissions_index.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/change_set.hpp"

namespace troupe::actors::reads {

namespace m = messages;
using m::filter::expression;
using storage::read_transaction;

namespace {

// Whoever shows no token has one all the same.
std::string secret_of(const m::RequestContext& asked) {
  return asked.token().empty() ? std::string(m::acl::anonymous_secret) : asked.token();
}

}  // namespace

watch_interest acl_query::in_all() {
  return {.topics = {storage::topics::acl}, .prefixes = {}};
}

std::uint64_t query<m::AclTokensQuery>::run(const read_transaction& txn,
                                            const m::AclTokensQuery& request, const expression&,
                                            m::AclTokens& out) {
  return storage::read_acl_tokens(txn, request, out);
}

std::uint64_t query<m::AclTokenGet>::run(const read_transaction& txn, const m::AclTokenGet& request,
                                         const expression&, m::AclTokens& out) {
  auto token = request.accessor_id().empty()
                   ? storage::find_acl_token_by_secret(txn, request.context().token())
                   : storage::find_acl_token(txn, request.accessor_id());
  if (token) {
    storage::add_acl_sources(txn, *token, out);
    *out.add_tokens() = *std::move(token);
  }
  return storage::acl_index(txn);
}

std::uint64_t query<m::AclPoliciesQuery>::run(const read_transaction& txn,
                                              const m::AclPoliciesQuery&, const expression&,
                                              m::AclPolicies& out) {
  return storage::read_acl_policies(txn, out);
}

std::uint64_t query<m::AclPolicyGet>::run(const read_transaction& txn,
                                          const m::AclPolicyGet& request, const expression&,
                                          m::AclPolicies& out) {
  auto policy = request.name().empty() ? storage::find_acl_policy(txn, request.id())
                                       : storage::find_acl_policy_named(txn, request.name());
  if (policy)
    *out.add_policies() = *std::move(policy);
  return storage::acl_index(txn);
}

std::uint64_t query<m::AclRolesQuery>::run(const read_transaction& txn,
                                           const m::AclRolesQuery& request, const expression&,
                                           m::AclRoles& out) {
  return storage::read_acl_roles(txn, request, out);
}

std::uint64_t query<m::AclRoleGet>::run(const read_transaction& txn, const m::AclRoleGet& request,
                                        const expression&, m::AclRoles& out) {
  auto role = request.name().empty() ? storage::find_acl_role(txn, request.id())
                                     : storage::find_acl_role_named(txn, request.name());
  if (role)
    *out.add_roles() = *std::move(role);
  return storage::acl_index(txn);
}

std::uint64_t query<m::AclRightsQuery>::run(const read_transaction& txn,
                                            const m::AclRightsQuery& request, const expression&,
                                            m::AclRights& out) {
  const auto& named = request.context().datacenter();
  storage::read_acl_rights(txn, secret_of(request.context()),
                           named.empty() ? storage::own_datacenter(txn) : named, out);
  if (!out.known())
    return storage::acl_index(txn);
  // Every client agent blocks on this, so another token's write must not change the index.
  return std::max(storage::permissions_index(txn, request.context().token()),
                  storage::largest_index(txn, {storage::index_names::node_trust}));
}

std::uint64_t query<m::AclAuthMethodsQuery>::run(const read_transaction& txn,
                                                 const m::AclAuthMethodsQuery& request,
                                                 const expression&, m::AclAuthMethods& out) {
  m::AclAuthMethods stored;
  const auto index = storage::read_auth_methods(txn, request, stored);
  for (auto& each : *stored.mutable_methods()) {
    if (!request.for_login()) {
      if (!each.state_key().empty())
        each.set_state_key("set");  // only a login needs its value
      out.add_methods()->Swap(&each);
    } else if (each.type() == "oidc") {
      auto& shown = *out.add_methods();
      shown.set_name(each.name());
      shown.set_type(each.type());
      shown.set_display_name(each.display_name());
    }
  }
  return index;
}

std::uint64_t query<m::AclBindingRulesQuery>::run(const read_transaction& txn,
                                                  const m::AclBindingRulesQuery& request,
                                                  const expression&, m::AclBindingRules& out) {
  return storage::read_binding_rules(txn, request, out);
}

std::uint64_t query<m::AclCopyQuery>::run(const read_transaction& txn,
                                          const m::AclCopyQuery& request, const expression&,
                                          m::AclCopy& out) {
  return storage::read_acl_copy(txn, request, out);
}

std::uint64_t query<m::AclNodeTrustQuery>::run(const read_transaction& txn,
                                               const m::AclNodeTrustQuery& request,
                                               const expression&, m::AclNodeTrust& out) {
  storage::read_node_trust(txn, request.configured(), out);
  return storage::acl_index(txn);
}

std::uint64_t query<m::AclLogin>::run(const read_transaction& txn, const m::AclLogin& request,
                                      const expression&, m::AclLoggedIn& out) {
  const auto outcome = token_of_login(txn, request, storage::own_datacenter(txn));
  if (outcome) {
    out.CopyFrom(*outcome);
  } else {
    out.set_refused_with(static_cast<std::uint32_t>(outcome.error().code));
    out.set_why(outcome.error().detail);
    out.set_reason(static_cast<std::uint32_t>(outcome.error().reason));
  }
  return storage::acl_index(txn);
}

}  // namespace troupe::actors::reads
