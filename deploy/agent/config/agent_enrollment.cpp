#include "deploy/agent/config/agent_enrollment.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <re2/re2.h>

#include "actors/system/text_file.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "messages/auth/selectors.hpp"
#include "messages/ca/enrollment.pb.h"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

using fields = google::protobuf::Map<std::string, google::protobuf::Value>;

// What an auth method calls the same.
constexpr std::array<std::pair<std::string_view, std::string_view>, 14> names_of_auth_methods = {
    {{"jwt_validation_pub_keys", "JWTValidationPubKeys"},
     {"jwks_url", "JWKSURL"},
     {"jwks_ca_cert", "JWKSCACert"},
     {"oidc_discovery_url", "OIDCDiscoveryURL"},
     {"oidc_discovery_ca_cert", "OIDCDiscoveryCACert"},
     {"jwt_supported_algs", "JWTSupportedAlgs"},
     {"bound_issuer", "BoundIssuer"},
     {"bound_audiences", "BoundAudiences"},
     {"claim_mappings", "ClaimMappings"},
     {"list_claim_mappings", "ListClaimMappings"},
     {"clock_skew_leeway", "ClockSkewLeeway"},
     {"expiration_leeway", "ExpirationLeeway"},
     {"not_before_leeway", "NotBeforeLeeway"},
     {"allow_reuse", ""}}};

failure wrong(const std::string& why) {
  return {errc::bad_request, "auto_config." + why};
}

result<fields> with_lowercase_keys(const fields& from, const std::string& path) {
  fields lowered;
  for (const auto& [key, value] : from) {
    if (!lowered.insert({messages::folded(key), value}).second)
      return wrong(path + "." + messages::folded(key) + " is set more than once");
  }
  return lowered;
}

// One expression that holds if all assertions do. Empty if there are none.
result<std::string> joined_assertions(const fields& rules, const std::string& key,
                                      const messages::auth::method_config& config) {
  if (!rules.contains(key))
    return std::string();
  const auto& given = rules.at(key);
  const auto path = "authorization.static." + key;
  if (!given.has_list_value() && !given.has_null_value())
    return wrong(path + " must be a list of strings");
  std::string all;
  for (const auto& each : given.list_value().values()) {
    if (!each.has_string_value())
      return wrong(path + " must be a list of strings");
    if (const auto valid = messages::auth::check_assertion(each.string_value(), config); !valid)
      return wrong(path + ": " + messages::go_quote(each.string_value()) +
                   " is invalid: " + valid.error().detail);
    all += (all.empty() ? "(" : " and (") + each.string_value() + ")";
  }
  return all;
}

// The decoder's errors name an auth method's keys.
std::string with_setting_names(std::string error) {
  for (const auto& [setting, key] : names_of_auth_methods) {
    if (!key.empty())
      RE2::GlobalReplace(&error, "\\b" + std::string(key) + "\\b", std::string(setting));
  }
  return error;
}

result<void> take_static_authorizer(const fields& rules, enrollment_options& to) {
  for (const auto& rule : rules) {
    if (rule.first == "claim_assertions" || rule.first == "server_claim_assertions")
      continue;
    const auto* known = std::find_if(names_of_auth_methods.begin(), names_of_auth_methods.end(),
                                     [&](const auto& each) { return each.first == rule.first; });
    if (known == names_of_auth_methods.end())
      return wrong("authorization.static." + rule.first + " is not known");
    if (!known->second.empty())
      (*to.authorization.mutable_fields())[std::string(known->second)] = rule.second;
  }
  const auto config = messages::auth::decode_new_config("jwt", to.authorization);
  if (!config)
    return wrong("authorization.static: " + with_setting_names(config.error().detail));
  auto for_all = joined_assertions(rules, "claim_assertions", *config);
  if (!for_all)
    return for_all.error();
  to.claim_assertions = *std::move(for_all);
  auto for_servers = joined_assertions(rules, "server_claim_assertions", *config);
  if (!for_servers)
    return for_servers.error();
  to.server_claim_assertions = *std::move(for_servers);
  return {};
}

result<void> take_authorization(const fields& given, enrollment_options& to) {
  auto from = with_lowercase_keys(given, "authorization");
  if (!from)
    return from.error();
  for (const auto& [key, value] : *from) {
    if (key != "enabled" && key != "static")
      return wrong("authorization." + key + " is not known");
    if (key == "enabled" && !value.has_bool_value() && !value.has_null_value())
      return wrong("authorization.enabled must be true or false");
  }
  if (!(*from)["enabled"].bool_value())
    return {};
  const auto* block = &(*from)["static"];
  if (block->list_value().values_size() == 1)  // HCL makes a list of each block
    block = &block->list_value().values(0);
  if (!block->has_struct_value())
    return wrong("authorization.static must be set when authorization.enabled is true");
  const auto rules = with_lowercase_keys(block->struct_value().fields(), "authorization.static");
  return rules ? take_static_authorizer(*rules, to) : rules.error();
}

result<void> add_secondary_settings(const std::filesystem::path& file, messages::Config& to) {
  std::error_code ignored;
  if (!std::filesystem::exists(file, ignored))
    return {};
  const auto bytes = actors::read_file(file);
  if (!bytes)
    return bytes.error();
  messages::SecondarySettings settings;
  if (!settings.ParseFromString(*bytes))
    return failure{errc::corrupt,
                   file.string() + " is damaged: delete it, and enroll with a new join token"};
  if (!settings.replication_token().empty())
    to.mutable_acl()->mutable_tokens()->set_replication(settings.replication_token());
  if (settings.token_replication())
    to.mutable_acl()->set_enable_token_replication(true);
  *to.mutable_retry_join_wan() = settings.retry_join_wan();
  return {};
}

}  // namespace

result<enrollment_options> enrollment_of(const messages::Config& config) {
  const auto& encrypt = config.auto_encrypt();
  const auto& from = config.auto_config();
  enrollment_options to;
  to.wanted = encrypt.tls() || from.enabled();
  to.anybody = encrypt.allow_tls();
  to.by_token = from.enabled();
  const auto& names = from.enabled() ? from.dns_sans() : encrypt.dns_san();
  const auto& addresses = from.enabled() ? from.ip_sans() : encrypt.ip_san();
  to.names = {names.begin(), names.end()};
  to.addresses = {addresses.begin(), addresses.end()};
  to.servers = {from.server_addresses().begin(), from.server_addresses().end()};
  if (from.enabled()) {
    const char* given = std::getenv("CONSUL_INTRO_TOKEN");
    to.intro_token = !from.intro_token().empty() ? from.intro_token() : given ? given : "";
    to.intro_token_file = from.intro_token_file();
    if (to.intro_token.empty() && to.intro_token_file.empty())
      return wrong(
          "enabled: one of intro_token, intro_token_file or the CONSUL_INTRO_TOKEN environment "
          "variable must be set");
  }
  if (auto taken = take_authorization(from.authorization().fields(), to); !taken)
    return taken.error();
  return to;
}

result<messages::Config> with_what_agents_share(messages::Config given) {
  if (!given.auto_config().enabled() || given.data_dir().empty())
    return given;
  const auto file = credential_files(given.data_dir()).configuration;
  std::error_code ignored;
  if (!std::filesystem::exists(file, ignored))
    return given;
  const auto text = actors::read_text_file(file);
  if (!text)
    return text.error();
  auto shared = messages::hcl::parse_config_text(file.string(), *text, true);
  if (!shared)
    return with_detail(shared.error(), shared.error().detail +
                                           ". Delete the file, and enroll again with a new token");
  if (given.server()) {
    const auto added =
        add_secondary_settings(credential_files(given.data_dir()).secondary, *shared);
    if (!added)
      return added.error();
  }
  shared->MergeFrom(given);
  return shared;
}

}  // namespace troupe::agent
