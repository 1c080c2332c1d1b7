// acl auth-method, acl binding-rule, login and logout: tokens by somebody else's word.
#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/acl_parts.hpp"
#include "gateway/cli/commands/oidc_login.hpp"
#include "gateway/cli/owner_file.hpp"
#include "messages/hcl/parse_options.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

constexpr const char* all_auth_methods = "/v1/acl/auth-methods";

struct auth_method_given {
  std::string name;
  std::optional<std::string> type, display_name, description, config, ttl, locality, name_format;
  std::optional<std::string> host, ca_cert, account;

  void add_flags(messages::go_flags& flags, bool is_new) {
    flags.add("name", &name, "Name of the auth method. Required.")
        .add("display-name", &display_name, "Name to display in user interfaces.")
        .add("description", &description, "Human-readable description.")
        .add("config", &config,
             "Configuration of the auth method in JSON: the text, @FILE, or - for standard input.")
        .add("max-token-ttl", &ttl,
             "Lifetime of the tokens that it creates, such as 1h. Without it, they do not expire.")
        .add("token-locality", &locality,
             "Scope of the tokens that it creates: local or global. Without it, they are local.")
        .add("token-name-format", &name_format,
             "Template for the names of the tokens that it creates.")
        .add("kubernetes-host", &host,
             "URL of the Kubernetes API server, such as https://10.0.0.1:6443.")
        .add("kubernetes-ca-cert", &ca_cert,
             "CA certificate of the Kubernetes API server in PEM: the text, @FILE, or - for "
             "standard input.")
        .add("kubernetes-service-account-jwt", &account,
             "Service account JWT for calls to the Kubernetes TokenReview API.");
    if (is_new)
      flags.add("type", &type, "Type of the auth method: jwt, kubernetes or oidc. Required.");
  }

  messages::result<void> apply_to(json::object& body, const terminal& with) const {
    for (const auto& [key, value] :
         {std::pair("Type", &type), std::pair("DisplayName", &display_name),
          std::pair("Description", &description), std::pair("MaxTokenTTL", &ttl),
          std::pair("TokenLocality", &locality), std::pair("TokenNameFormat", &name_format)}) {
      if (*value)
        body[key] = **value;
    }
    if (config) {
      const auto text = text_argument(*config, with);
      if (!text)
        return text.error();
      const auto document = messages::hcl::json_document(*text, 1);
      if (!document)
        return messages::failure{messages::errc::bad_request,
                                 "-config is not a JSON object: " + document.error().detail};
      json::error_code malformed;
      body["Config"] = json::parse(*document, malformed);
      if (!body["Config"].is_object())
        return messages::failure{
            messages::errc::bad_request,
            "-config is not a JSON object" + (malformed ? ": " + malformed.message() : "")};
    }
    for (const auto& [key, value] : {std::pair("Host", &host), std::pair("CACert", &ca_cert),
                                     std::pair("ServiceAccountJWT", &account)}) {
      if (!*value)
        continue;
      auto text = text_argument(**value, with);
      if (!text)
        return text.error();
      auto& settings = body["Config"];
      if (!settings.is_object())
        settings = json::object();
      settings.as_object()[key] = *std::move(text);
    }
    return {};
  }
};

int create_auth_method(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  auth_method_given given;
  given.add_flags(ctx.flags, true);
  if (const auto done = request.parse())
    return *done;
  if (given.name.empty() || !given.type)
    return ctx.fail("Missing required '-name' or '-type' flag");
  json::object body{{"Name", given.name}};
  if (auto taken = given.apply_to(body, ctx); !taken)
    return ctx.fail("Error loading configuration: " + taken.error().detail);
  return request.send("PUT", "/v1/acl/auth-method", json::serialize(body),
                      "Failed to create new auth method", show_auth_method);
}

int update_auth_method(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  auth_method_given given;
  bool no_merge = false;
  given.add_flags(ctx.flags, false);
  ctx.flags.add("no-merge", &no_merge, "Clear the fields that are not specified.");
  if (const auto done = request.parse())
    return *done;
  if (given.name.empty())
    return ctx.fail("Must specify the -name parameter");
  const auto path = "/v1/acl/auth-method/" + escape(given.name, false);
  auto body = request.present(path);
  if (!body)
    return failed_request(ctx, "Error when retrieving current auth method", body.error());
  if (no_merge)
    *body = json::object{{"Name", given.name}, {"Type", text_at(*body, "Type")}};
  if (auto taken = given.apply_to(*body, ctx); !taken)
    return ctx.fail("Error loading configuration: " + taken.error().detail);
  return request.send("PUT", path, json::serialize(*body), "Error updating auth method",
                      show_auth_method);
}

struct binding_rule_given {
  std::string method;
  std::optional<std::string> kind, name, selector, description;
  std::map<std::string, std::string> variables;

  void add_flags(messages::go_flags& flags, bool is_new) {
    flags
        .add("bind-type", &kind,
             "What to grant: service, node, role, policy or templated-policy. A new rule defaults "
             "to service.")
        .add("bind-name", &name,
             "Name of the identity, role or policy to grant. ${value.NAME} expands to an attribute "
             "of the login.")
        .add("bind-vars", &variables,
             "Variable for a templated policy, such as name=web. With ${list.NAME}, it is granted "
             "for each element.")
        .add("selector", &selector,
             "Expression that a login must match, such as value.team==ops. An empty selector "
             "matches every login.")
        .add("description", &description, "Human-readable description.");
    if (is_new)
      flags.add("method", &method, "Name of the auth method that the rule applies to. Required.");
  }
  void apply_to(json::object& body) const {
    for (const auto& [key, value] :
         {std::pair("BindType", &kind), std::pair("BindName", &name),
          std::pair("Selector", &selector), std::pair("Description", &description)}) {
      if (*value)
        body[key] = **value;
    }
    for (const auto& [key, value] : variables) {
      if (messages::folded(key) == "name")
        body["BindVars"] = json::object{{"Name", value}};
    }
    if (!body.contains("BindType"))
      body["BindType"] = "service";
  }
};

int create_binding_rule(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  binding_rule_given given;
  given.add_flags(ctx.flags, true);
  if (const auto done = request.parse())
    return *done;
  json::object body{{"AuthMethod", given.method}};
  given.apply_to(body);
  return request.send("PUT", "/v1/acl/binding-rule", json::serialize(body),
                      "Failed to create new binding rule", show_binding_rule);
}

int update_binding_rule(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  binding_rule_given given;
  std::string id;
  bool no_merge = false;
  given.add_flags(ctx.flags, false);
  ctx.flags.add("id", &id, "ID or unique ID prefix of the binding rule. Required.")
      .add("no-merge", &no_merge, "Clear the fields that are not specified.");
  if (const auto done = request.parse())
    return *done;
  if (id.empty())
    return ctx.fail("Must specify the -id parameter");
  const auto full_id = request.id_of(binding_rule_kind, id);
  if (!full_id)
    return failed_request(ctx, "Error determining binding rule ID", full_id.error());
  const auto path = "/v1/acl/binding-rule/" + escape(*full_id, false);
  auto body = request.present(path);
  if (!body)
    return failed_request(ctx, "Error when retrieving current binding rule", body.error());
  if (no_merge)
    *body = json::object{{"ID", *full_id}, {"AuthMethod", text_at(*body, "AuthMethod")}};
  given.apply_to(*body);
  return request.send("PUT", path, json::serialize(*body), "Error updating binding rule",
                      show_binding_rule);
}

int list_binding_rules(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  std::string method;
  ctx.flags.add("method", &method, "List only the rules of this auth method.");
  if (const auto done = request.parse())
    return *done;
  api_client::parameters query;
  if (!method.empty())
    query.emplace_back("authmethod", method);
  const auto response =
      ctx.client.expect<json::value>("GET", binding_rule_kind.list_path, std::move(query));
  if (!response)
    return failed_request(ctx, "Failed to retrieve the list", response.error());
  return request.show(*response, show_listed_binding_rule);
}

// Of auth methods by their name, of binding rules by their ID.
struct kind_of_row {
  const char* path;
  const char* flag;
  const char* what;   // "auth method"
  const char* title;  // "Auth method"
  const char* label;  // of the flag's value, in help
  show_row show;
};
constexpr kind_of_row auth_methods{"/v1/acl/auth-method/", "name", "auth method",
                                   "Auth method",          "name", show_auth_method};
constexpr kind_of_row binding_rules{
    "/v1/acl/binding-rule/", "id", "binding rule", "Binding rule", "ID or a unique prefix of it",
    show_binding_rule};

messages::result<std::string> row_key(const acl_request& request, const kind_of_row& kind,
                                      const std::string& given) {
  if (&kind == &binding_rules)
    return request.id_of(binding_rule_kind, given);
  return given;
}

template <const kind_of_row* kind>
int read_one(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  std::string which;
  ctx.flags.add(kind->flag, &which, fmt::format("The {}'s {}. Required.", kind->what, kind->label));
  if (const auto done = request.parse())
    return *done;
  if (which.empty())
    return ctx.fail(fmt::format("Must specify the -{} parameter", kind->flag));
  const auto key = row_key(request, *kind, which);
  if (!key)
    return failed_request(ctx, fmt::format("Error determining {} ID", kind->what), key.error());
  return request.send("GET", kind->path + escape(*key, false), {},
                      fmt::format("Error reading {}", kind->what), kind->show);
}

template <const kind_of_row* kind>
int delete_one(command_context& ctx) {
  acl_request request(ctx, acl_request::format_unused);
  std::string which;
  ctx.flags.add(kind->flag, &which, fmt::format("The {}'s {}. Required.", kind->what, kind->label));
  if (const auto done = request.parse())
    return *done;
  if (which.empty())
    return ctx.fail(fmt::format("Must specify the -{} parameter", kind->flag));
  const auto key = row_key(request, *kind, which);
  if (!key)
    return failed_request(ctx, fmt::format("Error determining {} ID", kind->what), key.error());
  const auto gone = ctx.client.expect("DELETE", kind->path + escape(*key, false));
  if (!gone)
    return failed_request(ctx, fmt::format("Error deleting {} \"{}\"", kind->what, *key),
                          gone.error());
  ctx.out(fmt::format("{} \"{}\" deleted successfully\n", kind->title, *key));
  return 0;
}

// Declared so that a script which uses them gets an explanation instead of "flag not defined".
struct aws_login_flags {
  std::map<std::string, bool> switches;
  std::map<std::string, std::string> values;

  void add_flags(messages::go_flags& flags) {
    const std::string unsupported = "Not supported: the aws-iam auth method is not implemented.";
    for (const auto* name : {"aws-auto-bearer-token", "aws-include-entity"})
      flags.add(name, &switches[name], unsupported);
    for (const auto* name :
         {"aws-access-key-id", "aws-iam-endpoint", "aws-region", "aws-secret-access-key",
          "aws-server-id-header-value", "aws-session-token", "aws-sts-endpoint"})
      flags.add(name, &values[name], unsupported);
  }
  bool any() const {
    return std::ranges::any_of(switches, [](const auto& each) { return each.second; }) ||
           std::ranges::any_of(values, [](const auto& each) { return !each.second.empty(); });
  }
};

messages::result<json::object> log_in_by_bearer(const command_context& ctx,
                                                const std::string& method, const json::object& meta,
                                                const std::string& bearer) {
  const json::object body{{"AuthMethod", method}, {"BearerToken", bearer}, {"Meta", meta}};
  const auto made =
      ctx.client.expect<json_object>("POST", "/v1/acl/login", {}, json::serialize(body));
  if (!made)
    return made.error();
  return made->value;
}

int log_in(command_context& ctx) {
  acl_request request(ctx, acl_request::format_unused);
  std::string method;
  std::string bearer;
  std::string sink;
  std::string type;
  std::string callback = "localhost:8550";
  aws_login_flags aws;
  aws.add_flags(ctx.flags);
  std::map<std::string, std::string> meta;
  ctx.flags.add("method", &method, "Name of the auth method to log in with. Required.")
      .add("type", &type, "Type of the auth method: jwt, kubernetes or oidc. Required for oidc.")
      .add("oidc-callback-listen-addr", &callback,
           "Loopback address that receives the browser's redirect, at /oidc/callback.")
      .add("bearer-token-file", &bearer,
           "File that contains the bearer token (a JWT) to authenticate with. Required, except for "
           "oidc.")
      .add("token-sink-file", &sink, "File to write the new token's secret ID to. Required.")
      .add("meta", &meta, "Metadata to record in the new token, as key=value. Can be repeated.");
  if (const auto done = request.parse())
    return *done;
  if (aws.any())
    type = "aws-iam";
  const bool is_oidc = type == "oidc";
  if (!type.empty() && type != "jwt" && type != "kubernetes" && !is_oidc)
    return ctx.fail(
        fmt::format("Login of type \"{}\" is not supported; use a jwt or kubernetes auth method "
                    "with -bearer-token-file, or -type=oidc",
                    type));
  if (is_oidc && (method.empty() || sink.empty() || !bearer.empty()))
    return ctx.fail(
        "-type=oidc needs '-method' and '-token-sink-file', and no '-bearer-token-file'");
  if (!method.empty() && !sink.empty() && bearer.empty() && type.empty())
    return ctx.fail(
        "Missing required '-bearer-token-file' flag, or -type=oidc for a login in the browser");
  if (method.empty() || (bearer.empty() && !is_oidc) || sink.empty())
    return ctx.fail(
        "Missing required '-method', '-bearer-token-file' or '-token-sink-file' "
        "flag");
  auto shown = is_oidc ? std::string() : text_argument("@" + bearer, ctx);
  if (!shown)
    return ctx.fail("Error reading bearer token: " + shown.error().detail);
  while (!shown->empty() && (shown->back() == '\n' || shown->back() == '\r'))
    shown->pop_back();
  json::object says;
  for (const auto& [key, value] : meta)
    says[key] = value;
  const auto made = is_oidc ? log_in_by_browser(ctx, method, says, callback)
                            : log_in_by_bearer(ctx, method, says, *shown);
  if (!made)
    return failed_request(ctx, "Error logging in", made.error());
  std::error_code ignored;  // the write reports it
  std::filesystem::create_directories(std::filesystem::path(sink).parent_path(), ignored);
  if (auto kept = write_for_owner(sink, text_at(*made, "SecretID")); !kept)
    return failed_request(ctx, "Error writing token to file sink", kept.error());
  if (is_oidc)
    ctx.err(fmt::format("Logged in as {}, until {}\n", text_at(*made, "Description"),
                        text_at(*made, "ExpirationTime")));
  return 0;
}

int log_out(command_context& ctx) {
  acl_request request(ctx, acl_request::format_unused);
  if (const auto done = request.parse())
    return *done;
  const auto gone = ctx.client.expect("POST", "/v1/acl/logout");
  return gone ? 0 : failed_request(ctx, "Error destroying token", gone.error());
}

}  // namespace

std::vector<command> login_commands() {
  return {
      {"acl auth-method create", "Create an auth method", syntax::strict("[options]"),
       "Creates an auth method, which exchanges a signed JWT, a Kubernetes service account token "
       "or a person's OIDC login for an ACL token.",
       "$0 acl auth-method create -name=ci -type=jwt -config=@ci.json", create_auth_method},
      {"acl auth-method read", "Show an auth method", syntax::lenient("[options]"),
       "Shows an auth method and its configuration.", "$0 acl auth-method read -name=ci",
       read_one<&auth_methods>},
      {"acl auth-method update", "Update an auth method", syntax::strict("[options]"),
       "Updates an auth method. Fields that are not specified keep their values.",
       "$0 acl auth-method update -name=ci -max-token-ttl=1h", update_auth_method},
      {"acl auth-method delete", "Delete an auth method", syntax::strict("[options]"),
       "Deletes an auth method and the tokens that were created with it.",
       "$0 acl auth-method delete -name=ci", delete_one<&auth_methods>},
      {"acl auth-method list", "List auth methods", syntax::lenient("[options]"),
       "Lists all auth methods without their configuration.", "$0 acl auth-method list",
       list_all<&all_auth_methods, show_listed_auth_method>},
      {"acl binding-rule create", "Create a binding rule", syntax::strict("[options]"),
       "Creates a rule that grants an identity, role or policy to the logins that match its "
       "selector.",
       "$0 acl binding-rule create -method=ci -bind-type=role -bind-name=deployer",
       create_binding_rule},
      {"acl binding-rule read", "Show a binding rule", syntax::lenient("[options]"),
       "Shows the binding rule with the given ID.", "$0 acl binding-rule read -id=ID",
       read_one<&binding_rules>},
      {"acl binding-rule update", "Update a binding rule", syntax::strict("[options]"),
       "Updates a binding rule. Fields that are not specified keep their values.",
       "$0 acl binding-rule update -id=ID -selector=value.team==ops", update_binding_rule},
      {"acl binding-rule delete", "Delete a binding rule", syntax::strict("[options]"),
       "Deletes a binding rule. Existing tokens keep the permissions that it granted.",
       "$0 acl binding-rule delete -id=ID", delete_one<&binding_rules>},
      {"acl binding-rule list", "List binding rules", syntax::lenient("[options]"),
       "Lists the binding rules of all auth methods, or of the one given by -method.",
       "$0 acl binding-rule list", list_binding_rules},
      {"login", "Log in with an auth method", syntax::strict("[options]"),
       "Exchanges a bearer token, or a login in the browser, for an ACL token, and writes the "
       "secret ID to a file that only "
       "its owner can read.",
       "$0 login -method=ci -bearer-token-file=job.jwt -token-sink-file=token\n"
       "$0 login -method=sso -type=oidc -token-sink-file=token",
       log_in},
      {"logout", "Destroy a token created by login", syntax::strict("[options]"),
       "Destroys the ACL token that authenticates this request. The token must have been created "
       "by `$0 login`.",
       "$0 logout -token-file=token", log_out},
  };
}

}  // namespace troupe::gateway::cli
