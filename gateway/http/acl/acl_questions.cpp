// What a token may do and why, who would be refused, how far a datacenter is with the primary one's
// policies, and the policies that are filled in with a name.
#include "gateway/http/acl/acl_questions.hpp"

#include <utility>

#include "actors/authorization/authorize.hpp"
#include "gateway/http/acl/acl_rows.hpp"
#include "messages/acl/acl_body.pb.h"
#include "messages/acl/built_in.hpp"
#include "messages/acl/explanation.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_scanner.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

namespace acl = m::acl;
using m::errc;
using m::failure;
using m::result;

namespace {

void write_template(m::json_writer& out, const acl::policy_template& from) {
  constexpr std::string_view schema =
      "{\n\t\"type\": \"object\",\n\t\"properties\": {\n\t\t\"name\": { \"type\": \"string\", "
      "\"$ref\": \"#/definitions/min-length-one\" }\n\t},\n\t\"required\": "
      "[\"name\"],\n\t\"definitions\": {\n\t\t\"min-length-one\": {\n\t\t\t\t\"type\": "
      "\"string\",\n\t\t\t\t\"minLength\": 1\n\t\t}\n\t}\n}";
  out.begin_object().key("TemplateName").text(from.name);
  out.key("Schema").text(from.wants_name ? schema : std::string_view());
  out.key("Template").text(from.text).key("Description").text(from.description).end_object();
}

api_response unknown_template(std::string_view name) {
  return text_response(400, "Invalid templated policy Name: " + std::string(name));
}

constexpr int questions_max = 64;

result<m::AclQuestions> parse_questions(const api_request& http) {
  const std::string before = "Failed to decode request body: ";
  const auto value = m::json::scan_value(http.body);
  if (!value)
    return failure{errc::bad_request, before + value.error().detail};
  if (!value->starts_with('['))
    return failure{errc::bad_request, before +
                                          "json: cannot unmarshal object into Go value of type "
                                          "[]structs.ACLAuthorizationRequest"};
  m::AclQuestions questions;
  const std::string wrapped = "{\"All\":" + std::string(*value) + "}";
  if (auto read = m::from_json(wrapped, questions); !read)
    return failure{errc::bad_request, before + read.error().detail};
  if (questions.all_size() > questions_max)
    return failure{errc::bad_request, "Refusing to process more than 64 authorizations at once"};
  return questions;
}

// Servers of 0.10.0 and earlier do not send their default policy.
acl::permissions permissions_of(const m::AclRights& rights, const api_request& http) {
  const bool default_allow = rights.has_settings() ? rights.settings().default_allow()
                                                   : http.acl_default_policy == "allow";
  return actors::caller_with(rights, default_allow)->may;
}

// The anonymous token is valid even before the leader has stored it.
bool is_valid_token(const m::AclRights& rights, const api_request& http) {
  return rights.known() ? !token_has_expired(rights.expiration_time())
                        : context_of(http).token().empty();
}

// "deny" is a level in rules, but not an access that can be requested.
std::optional<acl::access> requested_access(std::string_view text) {
  const auto level = acl::find_access(m::folded(text));
  return level == acl::access::deny ? std::nullopt : level;
}

}  // namespace

result<m::AclRightsQuery> acl_authorize::parse(api_request& http) {
  if (const auto questions = parse_questions(http); !questions)
    return questions.error();
  return read_query<m::AclRightsQuery>(http);
}

api_response acl_authorize::render(m::AclRights& answer, const api_request& http) {
  if (!is_valid_token(answer, http))
    return failed_read(403, "ACL not found", m::error_reason::token_not_found);
  return acl_authorize_response(permissions_of(answer, http), http);
}

api_response acl_authorize_response(const acl::permissions& may, const api_request& http) {
  auto questions = *parse_questions(http);
  for (auto& each : *questions.mutable_all()) {
    const auto of = acl::find_resource(each.resource());
    const auto wanted = requested_access(each.access());
    each.set_allow(of && wanted && may.allow(*of, each.segment(), *wanted));
  }
  return array_response(questions.all(), http);
}

result<m::AclRightsQuery> acl_why::parse(api_request& http) {
  const auto refuse = [](std::string_view what, std::string_view value) {
    return failure{errc::bad_request, std::string(what) + " " + m::go_quote(value) + " is unknown"};
  };
  if (!acl::find_resource(http.value("resource")))
    return refuse("resource", http.value("resource"));
  if (!requested_access(http.value("access")))
    return refuse("access", http.value("access"));
  return read_query<m::AclRightsQuery>(http);
}

api_response acl_why::render(m::AclRights& answer, const api_request& http) {
  if (!is_valid_token(answer, http))
    return failed_read(403, "ACL not found", m::error_reason::token_not_found);
  return acl_why_response(permissions_of(answer, http), http);
}

api_response acl_why_response(const acl::permissions& may, const api_request& http) {
  const auto why = acl::explain(may, *acl::find_resource(http.value("resource")),
                                http.value("name"), *requested_access(http.value("access")));
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("Allowed").boolean(why.allowed).key("Rule").text(why.rule);
  out.key("Policy").text(why.policy).key("ToAdd").text(why.to_add).end_object();
  return response;
}

api_response acl_refusals::render(m::AclRefusals& answer, const api_request& http) {
  return array_response(answer.refusals(), http);
}

// -- what is the same for everybody ----------------------------------------------------

api_response acl_templates(const api_request& http, const gateway_options& /*options*/) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object();
  for (const auto& each : acl::templates()) {
    out.key(each.name);
    write_template(out, each);
  }
  out.end_object();
  return response;
}

api_response acl_template(const api_request& http, const gateway_options& /*options*/) {
  const auto* found = acl::find_template(http.path_tail());
  if (found == nullptr)
    return unknown_template(http.path_tail());
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  write_template(out, *found);
  return response;
}

// The policy that a template stands for with a name in it.
api_response acl_template_preview(const api_request& http, const gateway_options& /*options*/) {
  const auto* found = acl::find_template(http.path_tail());
  if (found == nullptr)
    return unknown_template(http.path_tail());
  m::AclTemplateVariables variables;
  if (auto read = decode(http, variables, "Failed to decode request body"); !read)
    return render_failure(read.error());
  const auto& name = variables.name();
  const std::string which(found->name);
  if (found->wants_name && !acl::is_identity_name(name))
    return text_response(400, "validation error for templated policy: \"" + which +
                                  "\": service identity \"" + name +
                                  "\" has an invalid name. Only lowercase alphanumeric characters, "
                                  "'-' and '_' are allowed");
  m::AclPolicy policy;
  policy.set_id(which + (name.empty() ? "" : "/" + name));
  policy.set_name("synthetic-policy-" + policy.id());
  policy.set_description("synthetic policy generated from templated policy: " + which);
  policy.set_rules(acl::rules_of(*found, name));
  return json_response(policy, http.pretty);
}

}  // namespace troupe::gateway
