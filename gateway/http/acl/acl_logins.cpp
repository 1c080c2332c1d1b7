// Auth methods, binding rules, login and logout.
#include <utility>

#include "gateway/http/acl/acl.hpp"
#include "gateway/http/acl/acl_rows.hpp"
#include "messages/acl/acl_body.pb.h"
#include "messages/error_reason.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

m::AclAuthMethod* new_auth_method(m::AclWrite& write) {
  write.mutable_auth_method_set()->set_create(true);
  return write.mutable_auth_method_set()->mutable_method();
}
m::AclAuthMethod* known_auth_method(m::AclWrite& write) {
  return write.mutable_auth_method_set()->mutable_method();
}
m::AclBindingRule* new_binding_rule(m::AclWrite& write) {
  write.mutable_binding_rule_set()->set_create(true);
  return write.mutable_binding_rule_set()->mutable_rule();
}
m::AclBindingRule* known_binding_rule(m::AclWrite& write) {
  return write.mutable_binding_rule_set()->mutable_rule();
}

}  // namespace

result<m::Propose> acl_auth_method_create::parse(api_request& http) {
  return row_write(http, &new_auth_method, "AuthMethod decoding failed");
}

api_response acl_auth_method_create::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().auth_method(), http);
}

result<m::Propose> acl_auth_method_update::parse(api_request& http) {
  auto name = required_tail(http, "Missing auth method name");
  if (!name)
    return name.error();
  auto propose = row_write(http, &known_auth_method, "AuthMethod decoding failed");
  if (!propose)
    return propose;
  auto& method =
      *propose->mutable_command()->mutable_acl()->mutable_auth_method_set()->mutable_method();
  if (!method.name().empty() && method.name() != *name)
    return failure{errc::bad_request, "AuthMethod Name in URL and payload do not match"};
  method.set_name(*std::move(name));
  return propose;
}

api_response acl_auth_method_update::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().auth_method(), http);
}

result<m::Propose> acl_auth_method_delete::parse(api_request& http) {
  return delete_write(http, "Missing auth method name", [](m::AclWrite& write, std::string name) {
    write.set_auth_method_delete(std::move(name));
  });
}

api_response acl_auth_method_delete::render(m::CommandResult& answer, const api_request& /*http*/) {
  return deleted(answer, "auth method");
}

// Without their configuration.
api_response acl_auth_method_list::render(m::AclAuthMethods& answer, const api_request& http) {
  for (auto& method : *answer.mutable_methods())
    method.clear_config();
  return list_response(answer.meta(), answer.methods(), http, acl_style);
}

result<m::AclAuthMethodsQuery> acl_auth_method_read::parse(api_request& http) {
  return read_query(http, &m::AclAuthMethodsQuery::mutable_name, "Missing auth method name");
}

api_response acl_auth_method_read::render(m::AclAuthMethods& answer, const api_request& http) {
  if (answer.methods().empty())
    return text_response(404, "Requested auth method does not exist: ACL not found");
  return row_response(answer.meta(), answer.methods(0), http);
}

result<m::Propose> acl_binding_rule_create::parse(api_request& http) {
  auto propose = row_write(http, &new_binding_rule, "BindingRule decoding failed");
  if (propose && !propose->command().acl().binding_rule_set().rule().id().empty())
    return failure{errc::bad_request, "Cannot specify the ID when creating a new binding rule"};
  return propose;
}

api_response acl_binding_rule_create::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().binding_rule(), http);
}

result<m::Propose> acl_binding_rule_update::parse(api_request& http) {
  auto id = required_tail(http, "Missing binding rule ID");
  if (!id)
    return id.error();
  auto propose = row_write(http, &known_binding_rule, "BindingRule decoding failed");
  if (propose)
    propose->mutable_command()->mutable_acl()->mutable_binding_rule_set()->mutable_rule()->set_id(
        *std::move(id));
  return propose;
}

api_response acl_binding_rule_update::render(m::CommandResult& answer, const api_request& http) {
  return written(answer, answer.acl().binding_rule(), http);
}

result<m::Propose> acl_binding_rule_delete::parse(api_request& http) {
  return delete_write(http, "Missing binding rule ID", [](m::AclWrite& write, std::string id) {
    write.set_binding_rule_delete(std::move(id));
  });
}

api_response acl_binding_rule_delete::render(m::CommandResult& answer,
                                             const api_request& /*http*/) {
  return deleted(answer, "binding rule");
}

result<m::AclBindingRulesQuery> acl_binding_rule_list::parse(api_request& http) {
  auto query = read_query<m::AclBindingRulesQuery>(http);
  if (query)
    query->set_auth_method(std::string(http.value("authmethod")));
  return query;
}

api_response acl_binding_rule_list::render(m::AclBindingRules& answer, const api_request& http) {
  return list_response(answer.meta(), answer.rules(), http, acl_style);
}

result<m::AclBindingRulesQuery> acl_binding_rule_read::parse(api_request& http) {
  return read_query(http, &m::AclBindingRulesQuery::mutable_id, "Missing binding rule ID");
}

api_response acl_binding_rule_read::render(m::AclBindingRules& answer, const api_request& http) {
  if (answer.rules().empty())
    return text_response(404, "Requested binding rule does not exist: ACL not found");
  return row_response(answer.meta(), answer.rules(0), http);
}

result<m::AclLogin> acl_login::parse(api_request& http) {
  m::AclLoginBody body;
  if (auto read = decode(http, body, "Failed to decode request body"); !read)
    return read.error();
  m::AclLogin login;
  *login.mutable_context() = context_of(http);
  login.set_auth_method(std::move(*body.mutable_auth_method()));
  login.set_bearer_token(std::move(*body.mutable_bearer_token()));
  login.mutable_meta()->swap(*body.mutable_meta());
  return login;
}

api_response acl_login::render(m::AclLoggedIn& answer, const api_request& http) {
  return json_response(answer.token(), http.pretty);
}

result<m::AclLogin> acl_oidc_auth_url::parse(api_request& http) {
  m::AclOidcAuthUrlBody body;
  if (auto read = decode(http, body, "Failed to decode request body"); !read)
    return read.error();
  m::AclLogin login;
  *login.mutable_context() = context_of(http);
  login.set_auth_method(body.auth_method());
  login.mutable_meta()->swap(*body.mutable_meta());
  login.mutable_oidc()->set_client_nonce(body.client_nonce());
  login.mutable_oidc()->set_redirect_uri(body.redirect_uri());
  return login;
}

api_response acl_oidc_auth_url::render(m::AclLoggedIn& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("AuthURL").text(answer.auth_url()).end_object();
  return response;
}

result<m::AclLogin> acl_oidc_callback::parse(api_request& http) {
  m::AclOidcCallbackBody body;
  if (auto read = decode(http, body, "Failed to decode request body"); !read)
    return read.error();
  m::AclLogin login;
  *login.mutable_context() = context_of(http);
  login.set_auth_method(body.auth_method());
  auto& step = *login.mutable_oidc();
  step.set_is_callback(true);
  step.set_client_nonce(body.client_nonce());
  step.set_state(body.state());
  step.set_code(body.code());
  return login;
}

result<m::AclAuthMethodsQuery> acl_oidc_methods::parse(api_request& http) {
  auto query = read_query<m::AclAuthMethodsQuery>(http);
  if (query)
    query->set_for_login(true);
  return query;
}

// An older server ignores for_login.
api_response acl_oidc_methods::render(m::AclAuthMethods& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_array();
  for (const auto& each : answer.methods()) {
    if (each.type() != "oidc")
      continue;
    out.begin_object().key("Name").text(each.name());
    out.key("DisplayName").text(each.display_name()).end_object();
  }
  out.end_array();
  add_query_meta(response, answer.meta(), acl_style);
  return response;
}

result<m::Propose> acl_logout::parse(api_request& http) {
  auto propose = write_request<m::Propose>(http);
  if (propose)
    propose->mutable_command()->mutable_acl()->set_logout(token_of(http));
  return propose;
}

api_response acl_logout::render(m::CommandResult& answer, const api_request& /*http*/) {
  if (answer.acl().missing())
    return text_response(401, "Supplied token does not exist");
  if (!answer.error().empty())
    return text_response(403, answer.error(), m::error_reason::permission_denied);
  return json_text_response("true");
}

}  // namespace troupe::gateway
