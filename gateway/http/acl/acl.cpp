// The first token, tokens, policies and roles.
#include "gateway/http/acl/acl.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <utility>

#include "gateway/http/acl/acl_rows.hpp"
#include "messages/acl/acl_body.pb.h"
#include "messages/acl/reasons.hpp"
#include "messages/acl/rules.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

constexpr std::string_view clone_end = "/clone";

m::AclToken* new_token(m::AclWrite& write) {
  write.mutable_token_set()->set_create(true);
  return write.mutable_token_set()->mutable_token();
}
m::AclToken* known_token(m::AclWrite& write) {
  return write.mutable_token_set()->mutable_token();
}
m::AclPolicy* new_policy(m::AclWrite& write) {
  write.mutable_policy_set()->set_create(true);
  return write.mutable_policy_set()->mutable_policy();
}
m::AclPolicy* known_policy(m::AclWrite& write) {
  return write.mutable_policy_set()->mutable_policy();
}
m::AclRole* new_role(m::AclWrite& write) {
  write.mutable_role_set()->set_create(true);
  return write.mutable_role_set()->mutable_role();
}
m::AclRole* known_role(m::AclWrite& write) {
  return write.mutable_role_set()->mutable_role();
}

void write_rule_notes(m::json_writer& out, const m::AclPolicy& policy) {
  if (policy.is_template())
    out.key("Template").boolean(true);
  // Hashes of texts without a warning, so that a list does not parse every policy again.
  static std::array<std::atomic<std::size_t>, 32'768> flawless;
  const auto hash = std::hash<std::string>()(policy.rules());
  auto& known = flawless[hash % flawless.size()];
  if (known == hash)
    return;
  const auto stored = m::acl::parse_stored_rules(policy.rules());
  if (stored.warnings.empty())
    return known.store(hash);
  out.key("Warnings").begin_array();
  for (const auto& warning : stored.warnings)
    out.text(warning);
  out.end_array();
}

}  // namespace

// -- the first token -----------------------------------------------------------------

result<m::Propose> acl_bootstrap::parse(api_request& http) {
  auto propose = write_request<m::Propose>(http);
  if (!propose)
    return propose;
  auto& command = *propose->mutable_command()->mutable_acl()->mutable_bootstrap();
  if (http.body.empty())
    return propose;
  m::AclBootstrapBody body;
  if (auto read = decode(http, body, "Request decoding failed"); !read)
    return read.error();
  command.mutable_token()->set_secret_id(std::move(*body.mutable_bootstrap_secret()));
  return propose;
}

api_response acl_bootstrap::render(m::CommandResult& answer, const api_request& http) {
  // Only that it was done before stands against it in the state.
  if (!answer.error().empty())
    return text_response(403, answer.error(), m::error_reason::permission_denied);
  api_response response;
  response.content_type = json_type;
  const auto& token = answer.acl().token();
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("ID").text(token.secret_id()).fields(token).end_object();
  return response;
}

// -- tokens --------------------------------------------------------------------------

result<m::Propose> acl_token_create::parse(api_request& http) {
  return row_write(http, &new_token, "Token decoding failed");
}

api_response acl_token_create::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().token(), http);
}

result<m::Propose> acl_token_update::parse(api_request& http) {
  auto accessor = required_tail(http, "Missing token AccessorID");
  if (!accessor)
    return accessor.error();
  auto propose = row_write(http, &known_token, "Token decoding failed");
  if (!propose)
    return propose;
  auto& set = *propose->mutable_command()->mutable_acl()->mutable_token_set();
  auto& token = *set.mutable_token();
  set.set_rename(!token.name().empty());
  if (!token.accessor_id().empty() && token.accessor_id() != *accessor)
    return failure{errc::bad_request, "Token Accessor ID in URL and payload do not match"};
  token.set_accessor_id(*std::move(accessor));
  return propose;
}

api_response acl_token_update::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().token(), http);
}

bool is_clone(const api_request& http) {
  return http.path_tail().ends_with(clone_end);
}

result<m::Propose> acl_token_clone::parse(api_request& http) {
  auto propose = row_write(http, &new_token, "Token decoding failed");
  if (!propose)
    return propose;
  auto from = http.path_tail();
  from.remove_suffix(clone_end.size());
  auto& set = *propose->mutable_command()->mutable_acl()->mutable_token_set();
  const auto description = set.token().description();
  set.clear_token();
  set.mutable_token()->set_description(description);
  set.set_clone_of(std::string(from));
  return propose;
}

api_response acl_token_clone::render(m::CommandResult& answer, const api_request& http) {
  if (answer.acl().missing())
    return text_response(403, "token does not exist: ACL not found",
                         m::reasons::requested_token_not_found);
  return written(answer, answer.acl().token(), http);
}

result<m::Propose> acl_token_delete::parse(api_request& http) {
  return delete_write(http, "Missing token AccessorID", [](m::AclWrite& write, std::string id) {
    write.set_token_delete(std::move(id));
  });
}

api_response acl_token_delete::render(m::CommandResult& answer, const api_request& /*http*/) {
  return deleted(answer, "token");
}

result<m::AclTokensQuery> acl_token_list::parse(api_request& http) {
  auto query = read_query<m::AclTokensQuery>(http);
  if (!query)
    return query;
  query->set_policy(std::string(http.value("policy")));
  query->set_role(std::string(http.value("role")));
  query->set_service_name(std::string(http.value("servicename")));
  query->set_auth_method(std::string(http.value("authmethod")));
  const int filters = !query->policy().empty() + !query->role().empty() +
                      !query->service_name().empty() + !query->auth_method().empty();
  if (filters > 1)
    return failure{errc::failed,
                   "can only filter by one of policy, role, serviceName, or methodName at a time"};
  return query;
}

api_response acl_token_list::render(m::AclTokens& answer, const api_request& http) {
  auto& tokens = *answer.mutable_tokens();
  const auto expired = [](const m::AclToken& each) {
    return token_has_expired(each.expiration_time());
  };
  tokens.erase(std::remove_if(tokens.begin(), tokens.end(), expired), tokens.end());
  return list_response(answer.meta(), tokens, http, acl_style);
}

result<m::AclTokenGet> acl_token_read::parse(api_request& http) {
  return read_query(http, &m::AclTokenGet::mutable_accessor_id, "Missing token AccessorID");
}

// With ?expanded also all that its permissions come from.
api_response acl_token_read::render(m::AclTokens& answer, const api_request& http) {
  if (!has_id(http))
    return no_id("token");
  return acl_token_self::render(answer, http);
}

api_response acl_token_self::render(m::AclTokens& answer, const api_request& http) {
  if (answer.tokens().empty() || token_has_expired(answer.tokens(0).expiration_time()))
    return failed_read(403, "token does not exist: ACL not found",
                       http.path_tail().empty() ? m::error_reason::token_not_found
                                                : m::reasons::requested_token_not_found);
  const auto& token = answer.tokens(0);
  if (!http.has("expanded"))
    return row_response(answer.meta(), token, http);
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  const auto list = [&](std::string_view name, const auto& rows) {
    out.key(name);
    if (rows.empty()) {
      out.null();
      return;
    }
    out.begin_array();
    for (const auto& row : rows)
      out.message(row);
    out.end_array();
  };
  out.begin_object().fields(token);
  list("ExpandedPolicies", answer.policies());
  list("ExpandedRoles", answer.roles());
  out.key("NamespaceDefaultPolicyIDs").null().key("NamespaceDefaultRoleIDs").null();
  out.key("AgentACLDefaultPolicy").text(http.acl_default_policy);
  out.key("AgentACLDownPolicy").text(http.acl_down_policy);
  out.key("ResolvedByAgent").text(http.node_name).end_object();
  add_query_meta(response, answer.meta(), acl_style);
  return response;
}

// -- policies ------------------------------------------------------------------------

result<m::Propose> acl_policy_create::parse(api_request& http) {
  auto propose = row_write(http, &new_policy, "Policy decoding failed");
  if (propose && !propose->command().acl().policy_set().policy().id().empty())
    return failure{errc::bad_request, "Cannot specify the ID when creating a new policy"};
  return propose;
}

api_response acl_policy_create::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().policy(), http);
}

result<m::Propose> acl_policy_update::parse(api_request& http) {
  auto id = required_tail(http, "Missing policy ID");
  if (!id)
    return id.error();
  auto propose = row_write(http, &known_policy, "Policy decoding failed");
  if (!propose)
    return propose;
  auto& policy = *propose->mutable_command()->mutable_acl()->mutable_policy_set()->mutable_policy();
  if (!policy.id().empty() && policy.id() != *id)
    return failure{errc::bad_request, "Policy ID in URL and payload do not match"};
  policy.set_id(*std::move(id));
  return propose;
}

api_response acl_policy_update::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().policy(), http);
}

result<m::Propose> acl_policy_delete::parse(api_request& http) {
  return delete_write(http, "Missing policy ID", [](m::AclWrite& write, std::string id) {
    write.set_policy_delete(std::move(id));
  });
}

api_response acl_policy_delete::render(m::CommandResult& answer, const api_request& /*http*/) {
  return deleted(answer, "policy");
}

// Without what the policies say.
api_response acl_policy_list::render(m::AclPolicies& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_array();
  for (const auto& policy : answer.policies()) {
    out.begin_object().key("ID").text(policy.id()).key("Name").text(policy.name());
    out.key("Description").text(policy.description()).key("Datacenters");
    if (policy.datacenters().empty()) {
      out.null();
    } else {
      out.begin_array();
      for (const auto& datacenter : policy.datacenters())
        out.text(datacenter);
      out.end_array();
    }
    out.key("Hash").base64(policy.hash()).key("CreateIndex").number(policy.create_index());
    out.key("ModifyIndex").number(policy.modify_index());
    write_rule_notes(out, policy);
    out.end_object();
  }
  out.end_array();
  add_query_meta(response, answer.meta(), acl_style);
  return response;
}

result<m::AclPolicyGet> acl_policy_read::parse(api_request& http) {
  return read_query(http, &m::AclPolicyGet::mutable_id, "Missing policy ID");
}

api_response acl_policy_read::render(m::AclPolicies& answer, const api_request& http) {
  return has_id(http) ? acl_policy_named::render(answer, http) : no_id("policy");
}

result<m::AclPolicyGet> acl_policy_named::parse(api_request& http) {
  return read_query(http, &m::AclPolicyGet::mutable_name, "Missing policy Name");
}

api_response acl_policy_named::render(m::AclPolicies& answer, const api_request& http) {
  if (answer.policies().empty())
    return text_response(404, "Requested policy does not exist: ACL not found");
  return row_response(answer.meta(), answer.policies(0), http);
}

// -- roles ---------------------------------------------------------------------------

result<m::Propose> acl_role_create::parse(api_request& http) {
  auto propose = row_write(http, &new_role, "Role decoding failed");
  if (propose && !propose->command().acl().role_set().role().id().empty())
    return failure{errc::bad_request, "Cannot specify the ID when creating a new role"};
  return propose;
}

api_response acl_role_create::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().role(), http);
}

result<m::Propose> acl_role_update::parse(api_request& http) {
  auto id = required_tail(http, "Missing role ID");
  if (!id)
    return id.error();
  auto propose = row_write(http, &known_role, "Role decoding failed");
  if (!propose)
    return propose;
  auto& role = *propose->mutable_command()->mutable_acl()->mutable_role_set()->mutable_role();
  if (!role.id().empty() && role.id() != *id)
    return failure{errc::bad_request, "Role ID in URL and payload do not match"};
  role.set_id(*std::move(id));
  return propose;
}

api_response acl_role_update::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().role(), http);
}

result<m::Propose> acl_role_delete::parse(api_request& http) {
  return delete_write(http, "Missing role ID", [](m::AclWrite& write, std::string id) {
    write.set_role_delete(std::move(id));
  });
}

api_response acl_role_delete::render(m::CommandResult& answer, const api_request& /*http*/) {
  return deleted(answer, "role");
}

result<m::AclRolesQuery> acl_role_list::parse(api_request& http) {
  auto query = read_query<m::AclRolesQuery>(http);
  if (query)
    query->set_policy(std::string(http.value("policy")));
  return query;
}

api_response acl_role_list::render(m::AclRoles& answer, const api_request& http) {
  return list_response(answer.meta(), answer.roles(), http, acl_style);
}

result<m::AclRoleGet> acl_role_read::parse(api_request& http) {
  return read_query(http, &m::AclRoleGet::mutable_id, "Missing role ID");
}

api_response acl_role_read::render(m::AclRoles& answer, const api_request& http) {
  return has_id(http) ? acl_role_named::render(answer, http) : no_id("role");
}

result<m::AclRoleGet> acl_role_named::parse(api_request& http) {
  return read_query(http, &m::AclRoleGet::mutable_name, "Missing role Name");
}

api_response acl_role_named::render(m::AclRoles& answer, const api_request& http) {
  if (answer.roles().empty())
    return text_response(404, "Requested role does not exist: ACL not found");
  return row_response(answer.meta(), answer.roles(0), http);
}

}  // namespace troupe::gateway
