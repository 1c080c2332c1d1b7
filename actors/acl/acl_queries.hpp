// The queries of access control.
#pragma once

#include "actors/authorization/authorize.hpp"
#include "actors/blocking_query/query.hpp"
#include "messages/acl/acl.pb.h"

namespace troupe::actors::reads {

// Filters speak of nothing here; all of them change together.
struct acl_query {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static watch_interest in_all();
};

template <>
struct query<messages::AclTokensQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclTokensQuery& request,
                           const messages::filter::expression&, messages::AclTokens& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::AclTokensQuery&) {
    return in_all();
  }
};

template <>
struct query<messages::AclTokenGet> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclTokenGet& request,
                           const messages::filter::expression&, messages::AclTokens& out);
  static watch_interest interest(const storage::read_transaction&, const messages::AclTokenGet&) {
    return in_all();
  }
};

template <>
struct query<messages::AclPoliciesQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclPoliciesQuery& request,
                           const messages::filter::expression&, messages::AclPolicies& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::AclPoliciesQuery&) {
    return in_all();
  }
};

template <>
struct query<messages::AclPolicyGet> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclPolicyGet& request,
                           const messages::filter::expression&, messages::AclPolicies& out);
  static watch_interest interest(const storage::read_transaction&, const messages::AclPolicyGet&) {
    return in_all();
  }
};

template <>
struct query<messages::AclRolesQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclRolesQuery& request,
                           const messages::filter::expression&, messages::AclRoles& out);
  static watch_interest interest(const storage::read_transaction&, const messages::AclRolesQuery&) {
    return in_all();
  }
};

template <>
struct query<messages::AclRoleGet> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclRoleGet& request, const messages::filter::expression&,
                           messages::AclRoles& out);
  static watch_interest interest(const storage::read_transaction&, const messages::AclRoleGet&) {
    return in_all();
  }
};

template <>
struct query<messages::AclRightsQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclRightsQuery& request,
                           const messages::filter::expression&, messages::AclRights& out);
  // Adds what the state does not hold.
  static void complete(access_control* rules, const messages::AclRightsQuery& request,
                       messages::AclRights& out) {
    if (rules != nullptr)
      rules->complete(request.context(), out);
    else
      out.mutable_settings();
  }
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::AclRightsQuery&) {
    return in_all();
  }
};

template <>
struct query<messages::AclAuthMethodsQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclAuthMethodsQuery& request,
                           const messages::filter::expression&, messages::AclAuthMethods& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::AclAuthMethodsQuery&) {
    return in_all();
  }
};

template <>
struct query<messages::AclBindingRulesQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclBindingRulesQuery& request,
                           const messages::filter::expression&, messages::AclBindingRules& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::AclBindingRulesQuery&) {
    return in_all();
  }
};

template <>
struct query<messages::AclCopyQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclCopyQuery& request,
                           const messages::filter::expression&, messages::AclCopy& out);
  static watch_interest interest(const storage::read_transaction&, const messages::AclCopyQuery&) {
    return in_all();
  }
};

// The token that a login is to have; the router has it made.
template <>
struct query<messages::AclLogin> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn, const messages::AclLogin& request,
                           const messages::filter::expression&, messages::AclLoggedIn& out);
  static watch_interest interest(const storage::read_transaction&, const messages::AclLogin&) {
    return {};
  }
};

template <>
struct query<messages::AclNodeTrustQuery> : acl_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AclNodeTrustQuery& request,
                           const messages::filter::expression&, messages::AclNodeTrust& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::AclNodeTrustQuery&) {
    return in_all();
  }
};

}  // namespace troupe::actors::reads
