// /v1/acl/...: section 3.10 of the API.
#pragma once

#include "actors/acl/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"
#include "gateway/http/gateway_options.hpp"
#include "messages/acl/acl.pb.h"

namespace troupe::gateway {

// A write; what it answers with is the row as it stands then.
struct acl_write : endpoint<m::Propose> {};
template <class Query>
struct acl_read : endpoint<Query> {
  static constexpr bool meta_on_failure = true;
};

// PUT /v1/acl/bootstrap
struct acl_bootstrap : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// -- tokens ------------------------------------------------------------------------

struct acl_token_create : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_token_update : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
// PUT /v1/acl/token/<accessor>/clone
struct acl_token_clone : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_token_delete : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_token_list : acl_read<m::AclTokensQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_token_read : acl_read<m::AclTokenGet> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_token_self : acl_read<m::AclTokenGet> {
  static api_response render(reply& answer, const api_request& http);
};
bool is_clone(const api_request& http);

// -- policies ----------------------------------------------------------------------

struct acl_policy_create : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_policy_update : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_policy_delete : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_policy_list : acl_read<m::AclPoliciesQuery> {
  static api_response render(reply& answer, const api_request& http);
};
struct acl_policy_read : acl_read<m::AclPolicyGet> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_policy_named : acl_read<m::AclPolicyGet> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// -- roles -------------------------------------------------------------------------

struct acl_role_create : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_role_update : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_role_delete : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_role_list : acl_read<m::AclRolesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_role_read : acl_read<m::AclRoleGet> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_role_named : acl_read<m::AclRoleGet> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// -- logins ------------------------------------------------------------------------

struct acl_auth_method_create : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_auth_method_update : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_auth_method_delete : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_auth_method_list : acl_read<m::AclAuthMethodsQuery> {
  static api_response render(reply& answer, const api_request& http);
};
struct acl_auth_method_read : acl_read<m::AclAuthMethodsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_binding_rule_create : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_binding_rule_update : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_binding_rule_delete : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_binding_rule_list : acl_read<m::AclBindingRulesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_binding_rule_read : acl_read<m::AclBindingRulesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_login : endpoint<m::AclLogin> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_oidc_auth_url : endpoint<m::AclLogin> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_oidc_callback : acl_login {
  static m::result<message> parse(api_request& http);
};
struct acl_oidc_methods : acl_read<m::AclAuthMethodsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_logout : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// -- the rest ----------------------------------------------------------------------

// POST /v1/internal/acl/authorize: what the token that comes with it may do.
struct acl_authorize : acl_read<m::AclRightsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/acl/why?resource=&name=&access=: whether the token that comes with it may, and by which
// rule.
struct acl_why : acl_read<m::AclRightsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
struct acl_replication : acl_read<m::AclReplicationQuery> {};
// While access control is not in force: who would have been refused what by this datacenter's
// servers.
struct acl_refusals : acl_read<m::AclRefusalsQuery> {
  static api_response render(reply& answer, const api_request& http);
};

api_response acl_templates(const api_request& http, const gateway_options& options);
api_response acl_template(const api_request& http, const gateway_options& options);
api_response acl_template_preview(const api_request& http, const gateway_options& options);

}  // namespace troupe::gateway
