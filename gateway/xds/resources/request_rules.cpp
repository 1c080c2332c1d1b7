#include "gateway/xds/resources/request_rules.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using rbac_rule = rbac_v3::Permission;
using permission_span = std::span<const m::IntentionPermission* const>;
using token_check = rbac_rule (*)(const m::JwtRequirement&);

rbac_rule negated_rule(rbac_rule rule) {
  if (rule.has_not_rule())
    return std::move(*rule.mutable_not_rule());
  rbac_rule result;
  *result.mutable_not_rule() = std::move(rule);
  return result;
}

// Sets of the same operator are merged, which keeps the nesting shallow.
rbac_rule joined_rules(bool is_and, rbac_rule first, rbac_rule second) {
  if (first.any() || is_never(first))
    return first.any() == is_and ? std::move(second) : std::move(first);
  if (second.any() || is_never(second))
    return second.any() == is_and ? std::move(first) : std::move(second);
  const auto is_set = [&](const rbac_rule& rule) {
    return is_and ? rule.has_and_rules() : rule.has_or_rules();
  };
  const auto members = [&](rbac_rule& rule) {
    return (is_and ? rule.mutable_and_rules() : rule.mutable_or_rules())->mutable_rules();
  };
  rbac_rule result;
  if (is_set(first))
    result = std::move(first);
  else
    members(result)->Add(std::move(first));
  if (!is_set(second)) {
    members(result)->Add(std::move(second));
    return result;
  }
  for (auto& member : *members(second))
    members(result)->Add(std::move(member));
  return result;
}

rbac_rule either_rule(rbac_rule first, rbac_rule second) {
  return joined_rules(false, std::move(first), std::move(second));
}

// Envoy's invert_match is false for a missing header, so omitting it would escape a deny.
rbac_rule header_rule(const m::IntentionHeaderMatch& wanted) {
  rbac_rule rule;
  auto& header = *rule.mutable_header();
  header.set_name(wanted.name());
  if (wanted.present()) {
    header.set_present_match(true);
  } else {
    auto& text = *header.mutable_string_match();
    text.set_ignore_case(wanted.ignore_case());
    if (!wanted.regex().empty())
      text.mutable_safe_regex()->set_regex(wanted.regex());
    else if (!wanted.prefix().empty())
      text.set_prefix(wanted.prefix());
    else if (!wanted.suffix().empty())
      text.set_suffix(wanted.suffix());
    else if (!wanted.contains().empty())
      text.set_contains(wanted.contains());
    else
      text.set_exact(wanted.exact());
  }
  return wanted.invert() ? negated_rule(std::move(rule)) : std::move(rule);
}

rbac_rule http_rule(const m::IntentionHttpMatch& wanted) {
  auto rule = constant_rule(true);
  if (!wanted.path_exact().empty())
    rule.mutable_url_path()->mutable_path()->set_exact(wanted.path_exact());
  else if (!wanted.path_prefix().empty())
    rule.mutable_url_path()->mutable_path()->set_prefix(wanted.path_prefix());
  else if (!wanted.path_regex().empty())
    rule.mutable_url_path()->mutable_path()->mutable_safe_regex()->set_regex(wanted.path_regex());
  for (const auto& header : wanted.header())
    rule = both_rules(std::move(rule), header_rule(header));
  auto methods = constant_rule(wanted.methods().empty());
  for (const auto& method : wanted.methods()) {
    m::IntentionHeaderMatch header;
    header.set_name(":method");
    header.set_exact(method);
    methods = either_rule(std::move(methods), header_rule(header));
  }
  return both_rules(std::move(rule), std::move(methods));
}

rbac_rule claim_rule(const std::string& provider, const m::JwtClaimCheck* claim) {
  rbac_rule rule;
  auto& matcher = *rule.mutable_sourced_metadata()->mutable_metadata_matcher();
  matcher.set_filter("envoy.filters.http.jwt_authn");
  if (claim == nullptr) {
    matcher.add_path()->set_key(verified_key(provider));
    matcher.add_path()->set_key("alg");
    matcher.mutable_value()->set_present_match(true);
    return rule;
  }
  matcher.add_path()->set_key(claims_key(provider));
  for (const auto& key : claim->path())
    matcher.add_path()->set_key(key);
  auto& forms = *matcher.mutable_value()->mutable_or_match();
  forms.add_value_matchers()->mutable_string_match()->set_exact(claim->value());
  auto& element = *forms.add_value_matchers()->mutable_list_match()->mutable_one_of();
  element.mutable_string_match()->set_exact(claim->value());
  if (claim->value() == "true" || claim->value() == "false")
    forms.add_value_matchers()->set_bool_match(claim->value() == "true");
  return rule;
}

// A chain of first matches nests once for each permission, and Protobuf parses 100 levels. So a
// long list is halved, at the price of repeating the first half's matches.
rbac_rule first_match_rule(permission_span permissions, bool otherwise, token_check token) {
  constexpr std::size_t longest_chain = 8;
  if (permissions.empty())
    return constant_rule(otherwise);
  const auto head =
      permissions.first(permissions.size() > longest_chain ? permissions.size() / 2 : 1);
  auto rest = first_match_rule(permissions.subspan(head.size()), otherwise, token);
  auto matched = constant_rule(false);
  for (const auto* permission : head)
    matched = either_rule(std::move(matched), http_rule(permission->http()));
  if (head.size() > 1)
    return either_rule(first_match_rule(head, false, token),
                       both_rules(negated_rule(std::move(matched)), std::move(rest)));
  const auto& only = *head.front();
  if (only.action() != "allow")
    return both_rules(negated_rule(std::move(matched)), std::move(rest));
  if (!only.has_jwt())
    return either_rule(std::move(matched), std::move(rest));
  auto with_token = both_rules(matched, token(only.jwt()));
  return either_rule(std::move(with_token),
                     both_rules(negated_rule(std::move(matched)), std::move(rest)));
}

rbac_rule path_contains(std::string text) {
  rbac_rule rule;
  rule.mutable_url_path()->mutable_path()->set_contains(std::move(text));
  rule.mutable_url_path()->mutable_path()->set_ignore_case(true);
  return rule;
}

// Requests that do not match, but may once the application has merged or unescaped slashes. Unlike
// merge_slashes, a rule applies to open connections too, and rewrites no path.
rbac_rule respelled_path_rule(m::IntentionHttpMatch wanted) {
  const auto path = wanted.path_exact() + wanted.path_prefix();
  if (path.empty() && wanted.path_regex().empty())
    return constant_rule(false);
  auto rule = constant_rule(false);
  for (const auto* slash : {"//", "%2f", "%5c"})
    rule = either_rule(std::move(rule), path_contains(slash));
  for (std::size_t end = 0, start = 0; (start = path.find_first_not_of('/', end)) < path.size();) {
    end = path.find('/', start);
    rule = both_rules(std::move(rule), path_contains(path.substr(start, end - start)));
  }
  rule = both_rules(std::move(rule), negated_rule(http_rule(wanted)));
  wanted.clear_path_exact();
  wanted.clear_path_prefix();
  wanted.clear_path_regex();
  return both_rules(std::move(rule), http_rule(wanted));
}

rbac_rule intention_rule(const m::Intention& intention, bool default_allow, token_check token) {
  const auto& permissions = intention.permissions();
  auto rule =
      permissions.empty()
          ? constant_rule(intention.action() == "allow")
          : first_match_rule({permissions.data(), static_cast<std::size_t>(permissions.size())},
                             default_allow, token);
  for (const auto& each : permissions) {
    if (each.has_jwt() && each.action() == "allow")
      rule = both_rules(std::move(rule), either_rule(negated_rule(respelled_path_rule(each.http())),
                                                     token(each.jwt())));
  }
  return intention.has_jwt() ? both_rules(token(intention.jwt()), std::move(rule))
                             : std::move(rule);
}

}  // namespace

rbac_v3::Permission constant_rule(bool value) {
  rbac_rule rule;
  (value ? rule : *rule.mutable_not_rule()).set_any(true);
  return rule;
}

rbac_v3::Permission both_rules(rbac_v3::Permission first, rbac_v3::Permission second) {
  return joined_rules(true, std::move(first), std::move(second));
}

bool is_never(const rbac_v3::Permission& rule) {
  return rule.not_rule().any();
}

std::string claims_key(const std::string& provider) {
  return "jwt_payload_" + m::folded(provider);
}

std::string verified_key(const std::string& provider) {
  return "jwt_header_" + m::folded(provider);
}

rbac_v3::Permission token_rule(const m::JwtRequirement& wanted) {
  auto any = constant_rule(false);
  for (const auto& provider : wanted.providers()) {
    auto all = claim_rule(provider.name(), nullptr);
    for (const auto& claim : provider.verify_claims())
      all = both_rules(std::move(all), claim_rule(provider.name(), &claim));
    any = either_rule(std::move(any), std::move(all));
  }
  return any;
}

rbac_v3::Permission no_token_rule(const m::JwtRequirement& wanted) {
  auto any = constant_rule(false);
  for (const auto& provider : wanted.providers())
    any = either_rule(std::move(any), claim_rule(provider.name(), nullptr));
  return negated_rule(std::move(any));
}

rbac_v3::Permission allowed_requests(const m::Intention& intention, bool default_allow) {
  return intention_rule(intention, default_allow, token_rule);
}

rbac_v3::Permission challenged_requests(const m::Intention& intention, bool default_allow) {
  if (!intention.has_jwt() &&
      std::ranges::none_of(intention.permissions(), &m::IntentionPermission::has_jwt))
    return constant_rule(false);
  const auto excusing_absence = [](const m::JwtRequirement& wanted) {
    return either_rule(token_rule(wanted), no_token_rule(wanted));
  };
  return both_rules(negated_rule(allowed_requests(intention, default_allow)),
                    intention_rule(intention, default_allow, excusing_absence));
}

}  // namespace troupe::gateway::xds
