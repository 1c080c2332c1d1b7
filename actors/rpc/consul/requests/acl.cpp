// ACL resolution, management and login.
#include <algorithm>

#include "actors/rpc/consul/exchange.hpp"
#include "actors/rpc/consul/requests/mesh.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/proposal.pb.h"
#include "storage/acl/read_acl.hpp"

namespace troupe::actors::consul {

namespace {

// One call returns a token with its roles and policies.
reply query_token(exchange& with, const std::string& accessor, const std::string& secret) {
  return with.query("ACL.TokenRead",
                    object({{"TokenID", accessor.empty() ? secret : accessor},
                            {"TokenIDType", accessor.empty() ? "secret" : "accessor"},
                            {"Expanded", true}}));
}

// As an AclTokens.
value token_with_sources(value token, reply response) {
  return object({{"tokens", array(std::vector{std::move(token)})},
                 {"policies", *response["ExpandedPolicies"]},
                 {"roles", *response["ExpandedRoles"]}});
}

// For a token that will decide about requests.
void decode_token_rules(exchange& with, reply found, m::AclTokens& out) {
  if (!with.is_ok())
    return;
  if (found.optional("ResolvedByAgent")->is_zero())
    return fail_closed(with, "the Consul server did not return the token's policies");
  auto token = *found["Token"];
  if (token["Type"].bytes == "client" || !token["Policies"].is_zero())
    token.take("Type");  // of a legacy token, where it adds nothing
  with.decode_strictly(token_with_sources(std::move(token), found), out);
  if (auto why = with.recover(m::errc::failed))
    fail_closed(with, std::move(why->detail));
}

void read_token(exchange& with, const m::AclTokenGet& request, m::AclTokens& out) {
  const bool is_for_secondary = with.context().any_cluster();  // which resolves the token by it
  if (is_for_secondary)
    with.limit_wait(with.agent().token_ttl * 9 / 10);
  const auto found = query_token(with, request.accessor_id(), with.token());
  if (found["Token"]->is_zero())
    return;
  if (is_for_secondary)
    decode_token_rules(with, found, out);
  else
    with.decode(token_with_sources(*found["Token"], found), out);
}

// It reports no ACL settings, so the agent's own apply, as for a Consul client.
void resolve_token(exchange& with, const m::AclRightsQuery& /*request*/, m::AclRights& out) {
  // A changed policy or role does not raise the token's index.
  with.limit_wait(with.agent().token_ttl * 9 / 10);
  const auto found = query_token(
      with, {}, with.token().empty() ? std::string(m::acl::anonymous_secret) : with.token());
  if (with.recover(m::errc::unauthorized)) {
    out.mutable_settings()->set_enabled(false);
    return;
  }
  out.set_bootstrapped(true);
  const auto token = found["Token"];
  if (token->is_zero() || (!token.optional("Local")->is_zero() &&
                           found["SourceDatacenter"]->bytes != with.datacenter()))
    return;
  m::AclTokens sources;
  decode_token_rules(with, found, sources);
  if (with.is_ok())
    storage::add_acl_rights(std::move(sources), with.datacenter(), out);
}

void list_tokens(exchange& with, const m::AclTokensQuery& /*request*/, m::AclTokens& out) {
  auto arguments = with.arguments();
  set(arguments, "IncludeLocal", true);
  set(arguments, "IncludeGlobal", true);
  with.query_into("ACL.TokenList", std::move(arguments), out, "tokens=Tokens");
}

template <class Rows>
void read_acl_row(exchange& with, const std::string& kind, Rows& into) {
  if (const auto& row = *with.query("ACL." + kind + "Read", with.arguments())[kind]; !row.is_zero())
    with.decode(row, *into.Add());
}

void read_policy(exchange& with, const m::AclPolicyGet& /*request*/, m::AclPolicies& out) {
  read_acl_row(with, "Policy", *out.mutable_policies());
}

void read_role(exchange& with, const m::AclRoleGet& /*request*/, m::AclRoles& out) {
  read_acl_row(with, "Role", *out.mutable_roles());
}

void read_auth_methods(exchange& with, const m::AclAuthMethodsQuery& request,
                       m::AclAuthMethods& out) {
  if (request.name().empty())
    with.query_into("ACL.AuthMethodList", object(), out, "methods=AuthMethods");
  else
    read_acl_row(with, "AuthMethod", *out.mutable_methods());
}

void read_binding_rules(exchange& with, const m::AclBindingRulesQuery& request,
                        m::AclBindingRules& out) {
  if (request.id().empty())
    with.query_into("ACL.BindingRuleList", with.arguments(), out, "rules=BindingRules");
  else
    read_acl_row(with, "BindingRule", *out.mutable_rules());
}

void log_in(exchange& with, const m::AclLogin& /*request*/, m::AclLoggedIn& out) {
  auto arguments = object({{"Auth", with.arguments()}});
  arguments.keys.emplace_back("Token");  // the server refuses a login that carries one
  arguments.items.push_back(literal(""));
  with.decode(with.write("ACL.Login", arguments).with_members({"SecretID"}), *out.mutable_token());
}

void read_replication(exchange& with, const m::AclReplicationQuery& /*request*/,
                      m::AclReplication& out) {
  with.decode(with.query("ACL.ReplicationStatus", object()).with_members({"Enabled", "Running"}),
              out);
}

void set_token(exchange& with, const m::AclTokenSet& command, m::AclToken& out) {
  auto token = with.encode(command.token());
  const bool clones = !command.clone_of().empty();
  if (clones)
    set(token, "AccessorID", command.clone_of());
  with.decode(with.write(clones ? "ACL.TokenClone" : "ACL.TokenSet",
                         object({{"ACLToken", token}, {"Create", command.create()}}))
                  .with_members({"SecretID"}),
              out);
}

void bootstrap_acls(exchange& with, const m::AclBootstrap& command, m::CommandResult& out) {
  const auto& secret = command.token().secret_id();
  if (!secret.empty())
    with.require(versions::since("AclBootstrap", "BootstrapSecret"), "the field BootstrapSecret");
  const auto made = with.write("ACL.BootstrapTokens", object({{"BootstrapSecret", secret}}));
  with.decode(made.with_members({"SecretID"}), *out.mutable_acl()->mutable_token());
  if (const auto why = with.recover(m::errc::forbidden))
    out.set_error("Permission denied: " + why->detail);
}

void write_acl(exchange& with, const m::AclWrite& command, m::CommandResult& out) {
  auto& written = *out.mutable_acl();
  out.set_done(true);
  const auto set_row = [&](const std::string& kind, const Message& row, Message& into) {
    with.decode(*with.write("ACL." + kind + "Set", object({{kind, with.encode(row)}})), into);
  };
  const auto call = [&](std::string_view method) { with.write(method, with.arguments()); };
  switch (command.kind_case()) {
    case m::AclWrite::kBootstrap:
      return bootstrap_acls(with, command.bootstrap(), out);
    case m::AclWrite::kTokenSet:
      return set_token(with, command.token_set(), *written.mutable_token());
    case m::AclWrite::kPolicySet:
      return set_row("Policy", command.policy_set().policy(), *written.mutable_policy());
    case m::AclWrite::kRoleSet:
      return set_row("Role", command.role_set().role(), *written.mutable_role());
    case m::AclWrite::kAuthMethodSet:
      return set_row("AuthMethod", command.auth_method_set().method(),
                     *written.mutable_auth_method());
    case m::AclWrite::kBindingRuleSet:
      return set_row("BindingRule", command.binding_rule_set().rule(),
                     *written.mutable_binding_rule());
    case m::AclWrite::kTokenDelete:
      return call("ACL.TokenDelete");
    case m::AclWrite::kPolicyDelete:
      return call("ACL.PolicyDelete");
    case m::AclWrite::kRoleDelete:
      return call("ACL.RoleDelete");
    case m::AclWrite::kAuthMethodDelete:
      return call("ACL.AuthMethodDelete");
    case m::AclWrite::kBindingRuleDelete:
      return call("ACL.BindingRuleDelete");
    case m::AclWrite::kLogout:
      return call("ACL.Logout");
    default:
      return with.fail(unsupported("this ACL command"));
  }
}

}  // namespace

void add_acl_rows(request_table& table) {
  table.coded("", resolve_token);
  table.coded("accessor_id", read_token);
  table.coded("policy=Policy role=Role service_name=ServiceName auth_method=AuthMethod",
              list_tokens);
  table.query<m::AclPoliciesQuery>("", "ACL.PolicyList", "policies=Policies");
  table.coded("id=PolicyID name=PolicyName", read_policy);
  table.query<m::AclRolesQuery>("policy=Policy", "ACL.RoleList", "roles=Roles");
  table.coded("id=RoleID name=RoleName", read_role);
  table.coded("name=AuthMethodName", read_auth_methods);
  table.coded("id=BindingRuleID auth_method=AuthMethod", read_binding_rules);
  table.coded("auth_method=AuthMethod bearer_token=BearerToken meta=Meta", log_in);
  table.coded("", read_replication);
  table.coded(
      "bootstrap token_set policy_set role_set auth_method_set binding_rule_set "
      "token_delete=TokenID policy_delete=PolicyID role_delete=RoleID "
      "auth_method_delete=AuthMethodName binding_rule_delete=BindingRuleID logout=Token",
      write_acl);
  table.refuse("node revocation or the tokenless agents setting",
               "AclNodeTrustQuery NodeTrustUpdate");
  table.refuse("the list of denied requests", "AclRefusalsQuery");
}

}  // namespace troupe::actors::consul
