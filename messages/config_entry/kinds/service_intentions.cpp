#include "messages/config_entry/kinds/service_intentions.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limits/catalog.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

constexpr std::string_view intention_methods[] = {"GET",    "HEAD",    "POST",    "PUT",  "PATCH",
                                                  "DELETE", "CONNECT", "OPTIONS", "TRACE"};

std::int64_t intention_precedence(std::string_view source, std::string_view destination) {
  return (destination == "*" ? 6 : 9) - (source == "*" ? 1 : 0);
}

bool is_intention_action(std::string_view action) {
  return action == "allow" || action == "deny";
}

// Each: why the entry is refused, to follow the path of the field; empty: it is not.

std::string validate_intention_name(const std::string& name) {
  if (name.empty())
    return "Name is required";
  if (name != "*" && name.find('*') != std::string::npos)
    return "Name: wildcard character '*' cannot be used with partial values";
  return {};
}

// A proxy would reject its whole configuration, and with it every later deny.
std::string validate_intention_regex(std::string_view field, const std::string& pattern) {
  if (pattern.empty())
    return {};
  const RE2 compiled(pattern, RE2::Quiet);
  return compiled.ok()
             ? std::string()
             : fmt::format(".{} is not a valid regular expression: {}", field, compiled.error());
}

std::string validate_intention_header(const IntentionHeaderMatch& header) {
  if (header.name().empty())
    return " missing required Name field";
  if (std::ranges::any_of(header.name(), [](unsigned char c) { return c < ' '; }))
    return ".Name must not contain control characters";
  const bool is_set[] = {header.present(),         !header.exact().empty(),
                         !header.prefix().empty(), !header.suffix().empty(),
                         !header.regex().empty(),  !header.contains().empty()};
  if (std::ranges::count(is_set, true) != 1)
    return " should only contain one of Present, Exact, Prefix, Suffix, Contains, or Regex";
  if (header.ignore_case() && (header.present() || !header.regex().empty()))
    return " should set one of Exact, Prefix, Suffix, or Contains when using IgnoreCase";
  return validate_intention_regex("Regex", header.regex());
}

std::string validate_intention_http(const IntentionHttpMatch& http) {
  if (!http.path_exact().empty() && !http.path_exact().starts_with('/'))
    return ".PathExact doesn't start with '/': " + go_quote(http.path_exact());
  if (!http.path_prefix().empty() && !http.path_prefix().starts_with('/'))
    return ".PathPrefix doesn't start with '/': " + go_quote(http.path_prefix());
  const bool is_set[] = {!http.path_exact().empty(), !http.path_prefix().empty(),
                         !http.path_regex().empty()};
  const auto paths = std::ranges::count(is_set, true);
  if (paths > 1)
    return " should only contain at most one of PathExact, PathPrefix, or PathRegex";
  for (int i = 0; i < http.header_size(); ++i) {
    if (const auto why = validate_intention_header(http.header(i)); !why.empty())
      return fmt::format(".Header[{}]{}", i, why);
  }
  std::set<std::string_view> seen;
  for (const auto& method : http.methods()) {
    if (std::ranges::count(intention_methods, method) == 0)
      return ".Methods contains an invalid method " + go_quote(method);
    if (!seen.insert(method).second)
      return ".Methods contains " + go_quote(method) + " more than once";
  }
  if (paths == 0 && http.header().empty() && http.methods().empty())
    return " should not be empty";
  return validate_intention_regex("PathRegex", http.path_regex());
}

std::string validate_intention_jwt(const JwtRequirement& jwt) {
  for (int i = 0; i < jwt.providers_size(); ++i) {
    if (jwt.providers(i).name().empty())
      return fmt::format("JWT.Providers[{}].Name is required", i);
    for (const auto& claim : jwt.providers(i).verify_claims()) {
      if (claim.path().empty() || std::ranges::count(claim.path(), std::string()) > 0)
        return fmt::format("JWT.Providers[{}].VerifyClaims needs a Path without empty keys", i);
    }
  }
  return {};
}

std::string validate_intention_permission(const IntentionPermission& permission) {
  if (!is_intention_action(permission.action()))
    return "Action must be set to 'allow' or 'deny'";
  if (auto why = validate_intention_jwt(permission.jwt()); !why.empty())
    return why;
  if (!permission.has_http())
    return "HTTP is required";
  const auto why = validate_intention_http(permission.http());
  return why.empty() ? why : "HTTP" + why;
}

std::string validate_intention_source(const SourceIntention& source, bool is_legacy) {
  if (auto why = validate_intention_name(source.name()); !why.empty())
    return why;
  if (source.peer().find('*') != std::string::npos)
    return "Peer: cannot use wildcard '*' in peer";
  if (!source.sameness_group().empty())
    return "SamenessGroup: Sameness groups are a Consul Enterprise feature";
  if (source.description().size() > limits::meta_value_bytes_max)
    return fmt::format("Description exceeds maximum length {}", limits::meta_value_bytes_max);
  if (is_legacy && source.legacy_id().empty())
    return "LegacyID must be set";
  if (!is_legacy && !source.legacy_meta().empty())
    return "LegacyMeta must be omitted";
  if (source.permissions().empty() && !is_intention_action(source.action()))
    return "Action must be set to 'allow' or 'deny'";
  if (!source.permissions().empty() && !source.action().empty())
    return "Action must be omitted if Permissions are specified";
  if (source.type() != "consul")
    return "Type must be set to 'consul'";
  return {};
}

std::string validate_intention_permissions(const SourceIntention& source,
                                           std::string_view destination) {
  if (destination == "*" && !source.permissions().empty())
    return "Permissions cannot be specified on intentions with wildcarded destinations";
  for (int i = 0; i < source.permissions_size(); ++i) {
    if (const auto why = validate_intention_permission(source.permissions(i)); !why.empty())
      return fmt::format("Permissions[{}].{}", i, why);
  }
  return {};
}

void methods_to_upper_case(IntentionHttpMatch& http) {
  for (auto& method : *http.mutable_methods()) {
    for (auto& letter : method)
      letter = letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 'a' + 'A') : letter;
  }
}

}  // namespace

bool has_legacy_ids(const ServiceIntentions& entry) {
  return std::ranges::any_of(entry.sources(),
                             [](const auto& source) { return !source.legacy_id().empty(); });
}

void drop_legacy_ids(ServiceIntentions& entry) {
  for (auto& source : *entry.mutable_sources()) {
    source.clear_legacy_id();
    source.clear_legacy_create_time();
    source.clear_legacy_update_time();
  }
}

void kind_traits<ServiceIntentions>::normalize(ServiceIntentions& entry) {
  if (entry.jwt().providers().empty())
    entry.clear_jwt();
  auto& sources = *entry.mutable_sources();
  for (auto& source : sources) {
    if (source.type().empty())
      source.set_type("consul");
    source.set_precedence(intention_precedence(source.name(), entry.name()));
    for (auto& permission : *source.mutable_permissions()) {
      if (permission.jwt().providers().empty())
        permission.clear_jwt();
      if (permission.has_http())
        methods_to_upper_case(*permission.mutable_http());
    }
  }
  std::stable_sort(
      sources.pointer_begin(), sources.pointer_end(),
      [](const auto* one, const auto* other) { return one->precedence() > other->precedence(); });
}

std::string kind_traits<ServiceIntentions>::validate(const ServiceIntentions& entry) {
  if (auto why = validate_intention_name(entry.name()); !why.empty())
    return why;
  if (auto why = validate_intention_jwt(entry.jwt()); !why.empty())
    return why;
  if (entry.sources().empty())
    return "At least one source is required";
  const bool is_legacy = has_legacy_ids(entry);
  // Without case, as in the catalog: an allow for "Web" beside a deny for "web" is ambiguous.
  std::set<std::pair<std::string_view, std::string>> seen;
  for (int i = 0; i < entry.sources_size(); ++i) {
    const auto& source = entry.sources(i);
    auto why = validate_intention_source(source, is_legacy);
    if (why.empty())
      why = validate_intention_permissions(source, entry.name());
    if (!why.empty())
      return fmt::format("Sources[{}].{}", i, why);
    if (!seen.emplace(source.peer(), folded(source.name())).second)
      return fmt::format("Sources[{}] defines {}{} more than once", i,
                         source.peer().empty() ? "" : "peer(" + go_quote(source.peer()) + ") ",
                         go_quote(source.name()));
  }
  return {};
}

std::vector<std::string> kind_traits<ServiceIntentions>::referenced_services(
    const ServiceIntentions& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
