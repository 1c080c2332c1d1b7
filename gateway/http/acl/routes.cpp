// The routes of this folder's endpoints.
#include "gateway/http/acl/acl.hpp"
#include "gateway/http/acl/acl_node_trust.hpp"
#include "gateway/http/acl/serve_acl_questions.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

namespace {

void write_token_path(gateway& self, exchange& what) {
  if (is_clone(what.request))
    serve_acl<acl_token_clone>(self, what);
  else
    serve_acl<acl_token_update>(self, what);
}

constexpr audited_fields acl_objects[] = {
    {"AclToken", "token", "", "accessor_id"},
    {"AclPolicy", "policy", "name", "id"},
    {"AclRole", "role", "name", "id"},
    {"AclServiceIdentity", "service-identity", "service_name", ""},
    {"AclNodeIdentity", "node-identity", "node_name", ""},
    {"AclTemplatedPolicy", "templated-policy", "template_name", ""},
    {"AclTemplateVariables", "template-variable", "name", ""},
    {"AclAuthMethod", "auth-method", "name", ""},
    {"AclBindingRule", "binding-rule", "bind_name", "id"},
    {"AclBindingRule", "auth-method", "auth_method", ""},
    {"AclLogin", "auth-method", "auth_method", ""},
    {"NodeTrustUpdate", "node", "revoke", ""},
    {"NodeTrustUpdate", "node", "reinstate", ""},
};
constexpr route_traits small_acl_route{body_kind::small, admit_as::method, acl_objects};
constexpr route_traits stored_acl_route{body_kind::stored, admit_as::method, acl_objects};

// clang-format off
constexpr operation acl_operations[] = {
    {section::acl, "GET /v1/agent/acl-refusals", serve_own_refusals,
     {.summary = "List what this agent would deny if ACLs were enforced", .acl = "acl:read",
      .response = "AclRefusal[]"}},
    {section::agent, "PUT /v1/agent/token/{type}", serve_agent_token, small_acl_route,
     {.summary = "Set one of the agent's ACL tokens", .acl = "agent:write", .body = "AgentTokenBody"}},
    {section::acl, "PUT /v1/acl/bootstrap", serve_acl<acl_bootstrap>, small_acl_route,
     {.summary = "Create the first management token", .acl = "none; it works only once",
      .optional_body = "AclBootstrapBody", .response = "AclBootstrapToken"}},
    {section::acl, "POST /v1/acl/login", serve_acl<acl_login>, small_acl_route,
     {.summary = "Exchange a bearer token for an ACL token", .acl = "none", .query = "dc", .body = "AclLoginBody",
      .response = "AclToken"}},
    {section::acl, "POST /v1/acl/oidc/auth-url", serve_acl<acl_oidc_auth_url>, small_acl_route,
     {.summary = "Begin an OIDC login", .description = "Keep ClientNonce, a random text, for the callback.",
      .acl = "none", .query = "dc", .body = "AclOidcAuthUrlBody", .response = "AclOidcAuthUrl"}},
    {section::acl, "POST /v1/acl/oidc/callback", serve_acl<acl_oidc_callback>, small_acl_route,
     {.summary = "Exchange an OIDC provider's code for an ACL token", .acl = "none", .query = "dc",
      .body = "AclOidcCallbackBody", .response = "AclToken"}},
    {section::internal, "GET /v1/internal/ui/oidc-auth-methods", serve_acl<acl_oidc_methods>,
     {.summary = "List the names of the OIDC auth methods", .acl = "none", .query = "@blocking",
      .response = "AclOidcMethod[]"}},
    {section::acl, "POST /v1/acl/logout", serve_acl<acl_logout>, small_acl_route,
     {.summary = "Delete the request's token, which came from a login", .acl = "that token", .query = "dc",
      .response = "boolean"}},
    {section::acl, "GET /v1/acl/replication", serve_acl<acl_replication>,
     {.summary = "Read the status of ACL replication", .acl = "none", .query = "dc", .response = "AclReplication"}},
    {section::acl, "GET /v1/acl/tokenless-agents", serve_acl<acl_tokenless_read>,
     {.summary = "Read whether agents without a token are accepted", .acl = "acl:read", .query = "@blocking",
      .response = "AclTokenlessAgentsBody"}},
    {section::acl, "PUT /v1/acl/tokenless-agents", serve_acl<acl_tokenless_update>, stored_acl_route,
     {.summary = "Set whether agents without a token are accepted", .acl = "acl:write", .query = "dc",
      .body = "AclTokenlessAgentsBody", .response = "boolean"}},
    {section::acl, "GET /v1/acl/revoked-nodes", serve_acl<acl_revoked_node_list>,
     {.summary = "List revoked node identities", .acl = "acl:read", .query = "@blocking", .response = "RevokedNode[]"}},
    {section::acl, "PUT /v1/acl/revoked-nodes/{node}", serve_acl<acl_node_revoke>, small_acl_route,
     {.summary = "Revoke a node's identity", .acl = "acl:write", .query = "dc", .response = "NodeRevocation"}},
    {section::acl, "DELETE /v1/acl/revoked-nodes/{node}", serve_acl<acl_node_reinstate>, small_acl_route,
     {.summary = "Reinstate a revoked node", .acl = "acl:write", .query = "dc", .response = "boolean"}},
    {section::acl, "GET /v1/acl/refusals", serve_acl<acl_refusals>,
     {.summary = "List what the servers would deny if ACLs were enforced", .acl = "acl:read", .query = "dc",
      .response = "AclRefusal[]"}},
    {section::acl, "GET /v1/acl/why", serve_acl_why,
     {.summary = "Explain a decision for the request's token", .acl = "any valid token",
      .query = "dc resource! access! name/resource", .response = "AclExplanation"}},
    {section::acl, "GET /v1/acl/policies", serve_acl<acl_policy_list>,
     {.summary = "List policies, without their rules", .acl = "acl:read", .query = "@blocking",
      .response = "AclPolicySummary[]"}},
    {section::acl, "PUT /v1/acl/policy", serve_acl<acl_policy_create>, stored_acl_route,
     {.summary = "Create a policy", .acl = "acl:write", .query = "dc", .body = "AclPolicy", .response = "AclPolicy"}},
    {section::acl, "GET /v1/acl/policy/{id}", serve_acl<acl_policy_read>,
     {.summary = "Read a policy", .acl = "acl:read", .query = "@blocking", .response = "AclPolicy"}},
    {section::acl, "PUT /v1/acl/policy/{id}", serve_acl<acl_policy_update>, stored_acl_route,
     {.summary = "Update a policy", .acl = "acl:write", .query = "dc", .body = "AclPolicy", .response = "AclPolicy"}},
    {section::acl, "DELETE /v1/acl/policy/{id}", serve_acl<acl_policy_delete>, stored_acl_route,
     {.summary = "Delete a policy", .acl = "acl:write", .query = "dc", .response = "boolean"}},
    {section::acl, "GET /v1/acl/policy/name/{name}", serve_acl<acl_policy_named>,
     {.summary = "Read a policy by name", .acl = "acl:read", .query = "@blocking", .response = "AclPolicy"}},
    {section::acl, "GET /v1/acl/roles", serve_acl<acl_role_list>,
     {.summary = "List roles", .acl = "acl:read", .query = "@blocking policy", .response = "AclRole[]"}},
    {section::acl, "PUT /v1/acl/role", serve_acl<acl_role_create>, stored_acl_route,
     {.summary = "Create a role", .acl = "acl:write", .query = "dc", .body = "AclRole", .response = "AclRole"}},
    {section::acl, "GET /v1/acl/role/name/{name}", serve_acl<acl_role_named>,
     {.summary = "Read a role by name", .acl = "acl:read", .query = "@blocking", .response = "AclRole"}},
    {section::acl, "GET /v1/acl/role/{id}", serve_acl<acl_role_read>,
     {.summary = "Read a role", .acl = "acl:read", .query = "@blocking", .response = "AclRole"}},
    {section::acl, "PUT /v1/acl/role/{id}", serve_acl<acl_role_update>, stored_acl_route,
     {.summary = "Update a role", .acl = "acl:write", .query = "dc", .body = "AclRole", .response = "AclRole"}},
    {section::acl, "DELETE /v1/acl/role/{id}", serve_acl<acl_role_delete>, stored_acl_route,
     {.summary = "Delete a role", .acl = "acl:write", .query = "dc", .response = "boolean"}},
    {section::acl, "GET /v1/acl/binding-rules", serve_acl<acl_binding_rule_list>,
     {.summary = "List binding rules", .acl = "acl:read", .query = "@blocking authmethod",
      .response = "AclBindingRule[]"}},
    {section::acl, "PUT /v1/acl/binding-rule", serve_acl<acl_binding_rule_create>, stored_acl_route,
     {.summary = "Create a binding rule", .acl = "acl:write", .query = "dc", .body = "AclBindingRule",
      .response = "AclBindingRule"}},
    {section::acl, "GET /v1/acl/binding-rule/{id}", serve_acl<acl_binding_rule_read>,
     {.summary = "Read a binding rule", .acl = "acl:read", .query = "@blocking", .response = "AclBindingRule"}},
    {section::acl, "PUT /v1/acl/binding-rule/{id}", serve_acl<acl_binding_rule_update>, stored_acl_route,
     {.summary = "Update a binding rule", .acl = "acl:write", .query = "dc", .body = "AclBindingRule",
      .response = "AclBindingRule"}},
    {section::acl, "DELETE /v1/acl/binding-rule/{id}", serve_acl<acl_binding_rule_delete>, stored_acl_route,
     {.summary = "Delete a binding rule", .acl = "acl:write", .query = "dc", .response = "boolean"}},
    {section::acl, "GET /v1/acl/auth-methods", serve_acl<acl_auth_method_list>,
     {.summary = "List auth methods, without their configuration", .acl = "acl:read", .query = "@blocking",
      .response = "AclAuthMethod[]"}},
    {section::acl, "PUT /v1/acl/auth-method", serve_acl<acl_auth_method_create>, stored_acl_route,
     {.summary = "Create an auth method, or update the one with that name", .acl = "acl:write", .query = "dc",
      .body = "AclAuthMethod", .response = "AclAuthMethod"}},
    {section::acl, "GET /v1/acl/auth-method/{name}", serve_acl<acl_auth_method_read>,
     {.summary = "Read an auth method", .description = "OIDCClientSecret is hidden without acl:write.",
      .acl = "acl:read", .query = "@blocking", .response = "AclAuthMethod"}},
    {section::acl, "PUT /v1/acl/auth-method/{name}", serve_acl<acl_auth_method_update>, stored_acl_route,
     {.summary = "Update an auth method", .acl = "acl:write", .query = "dc", .body = "AclAuthMethod",
      .response = "AclAuthMethod"}},
    {section::acl, "DELETE /v1/acl/auth-method/{name}", serve_acl<acl_auth_method_delete>, stored_acl_route,
     {.summary = "Delete an auth method with its binding rules and tokens", .acl = "acl:write", .query = "dc",
      .response = "boolean"}},
    {section::acl, "GET /v1/acl/tokens", serve_acl<acl_token_list>,
     {.summary = "List tokens", .description = "Secrets are hidden without acl:write.", .acl = "acl:read",
      .query = "@blocking policy role servicename authmethod", .response = "AclToken[]"}},
    {section::acl, "PUT /v1/acl/token", serve_acl<acl_token_create>, stored_acl_route,
     {.summary = "Create a token", .acl = "acl:write", .query = "dc", .body = "AclToken", .response = "AclToken"}},
    {section::acl, "GET /v1/acl/token/self", serve_acl<acl_token_self>,
     {.summary = "Read the request's token", .acl = "any valid token", .query = "@blocking expanded",
      .response = "AclExpandedToken"}},
    {section::acl, "GET /v1/acl/token/{accessor}", serve_acl<acl_token_read>,
     {.summary = "Read a token", .description = "The secret is hidden without acl:write.", .acl = "acl:read",
      .query = "@blocking expanded", .response = "AclExpandedToken"}},
    {section::acl, "PUT /v1/acl/token/{accessor}", write_token_path, stored_acl_route,
     {.summary = "Update a token", .acl = "acl:write", .query = "dc", .body = "AclToken", .response = "AclToken"}},
    {section::acl, "PUT /v1/acl/token/{accessor}/clone", write_token_path, stored_acl_route,
     {.summary = "Clone a token", .acl = "acl:write", .query = "dc", .body = "AclToken", .response = "AclToken"}},
    {section::acl, "DELETE /v1/acl/token/{accessor}", serve_acl<acl_token_delete>, stored_acl_route,
     {.summary = "Delete a token", .acl = "acl:write", .query = "dc", .response = "boolean"}},
    {section::acl, "GET /v1/acl/templated-policies", answer_acl<acl_templates>,
     {.summary = "List the built-in policy templates", .acl = "acl:read", .response = "AclPolicyTemplate{}"}},
    {section::acl, "GET /v1/acl/templated-policy/name/{name}", answer_acl<acl_template>,
     {.summary = "Read a built-in policy template", .acl = "acl:read", .response = "AclPolicyTemplate"}},
    {section::acl, "POST /v1/acl/templated-policy/preview/{name}", answer_acl<acl_template_preview>, small_acl_route,
     {.summary = "Render a built-in policy template", .acl = "acl:read", .body = "AclTemplateVariables",
      .response = "AclPolicy"}},
    {section::internal, "POST /v1/internal/acl/authorize", serve_acl_authorize, small_acl_route,
     {.summary = "Test up to 64 permissions of the request's token", .acl = "any valid token", .query = "dc",
      .body = "AclQuestion[]", .response = "AclQuestion[]"}},
};

constexpr api_definition acl_definitions[] = {
    define_parameter("access", "enum read list write", "Access level to test."),
    define_parameter("authmethod", "string", "Only those of this auth method."),
    define_parameter("expanded", "flag", "Include the policies and roles of the token."),
    define_parameter("name/resource", "string", "Name of the key, service or other object."),
    define_parameter("policy", "string", "Only those linked to this policy ID."),
    define_parameter("resource", "string", "ACL resource, such as key, service or operator."),
    define_parameter("role", "string", "Only those linked to this role ID."),
    define_parameter("servicename", "string", "Only tokens with this service identity."),
    define_schema("AclBootstrapToken", "+AclToken ID:string"),
    define_schema("AclExpandedToken",
        "+AclToken ExpandedPolicies:AclPolicy[]? ExpandedRoles:AclRole[]? NamespaceDefaultPolicyIDs:string[]? "
        "NamespaceDefaultRoleIDs:string[]? AgentACLDefaultPolicy:string AgentACLDownPolicy:string "
        "ResolvedByAgent:string"),
    define_schema("AclExplanation", "Allowed:boolean Rule:string Policy:string ToAdd:string"),
    define_schema("AclOidcAuthUrl", "AuthURL:string"),
    define_schema("AclOidcMethod", "Name:string DisplayName:string"),
    define_schema("AclPolicySummary",
        "ID:string Name:string Description:string Datacenters:string[]? Hash:base64 CreateIndex:integer "
        "ModifyIndex:integer Template:boolean Warnings:string[]"),
    define_schema("AclPolicyTemplate", "TemplateName:string Schema:string Template:string Description:string"),
    define_schema("NodeRevocation", "Node:string WasInCatalog:boolean"),
};
// clang-format on

}  // namespace

route_table acl_routes() {
  return {acl_operations, acl_definitions};
}

}  // namespace troupe::gateway::routing
