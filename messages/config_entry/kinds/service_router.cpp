#include "messages/config_entry/kinds/service_router.hpp"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/filter/go_regexp.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::config_entries {

namespace {

constexpr std::string_view route_methods[] = {"GET",    "HEAD",    "POST",    "PUT",  "PATCH",
                                              "DELETE", "CONNECT", "OPTIONS", "TRACE"};
constexpr std::string_view retry_conditions[] = {
    "5xx",           "gateway-error",     "reset",     "connect-failure",   "envoy-ratelimited",
    "retriable-4xx", "refused-stream",    "cancelled", "deadline-exceeded", "internal",
    "unavailable",   "resource-exhausted"};

// Each validate_*() returns the text after "Route[i] "; empty: it is valid.

auto matchers_set(std::initializer_list<bool> matchers) {
  return std::ranges::count(matchers, true);
}

std::string validate_route_regex(std::string_view field, const std::string& pattern) {
  if (pattern.empty())
    return {};
  const auto compiled = filter::compile_go_regexp(pattern);
  return compiled ? std::string()
                  : fmt::format("{} is invalid: {}", field, compiled.error().detail);
}

std::string validate_route_path(const RouteHttpMatch& match) {
  for (const auto& [field, path] : {std::pair("PathExact", &match.path_exact()),
                                    std::pair("PathPrefix", &match.path_prefix())}) {
    if (!path->empty() && !path->starts_with('/'))
      return fmt::format("{} doesn't start with '/': {}", field, go_quote(*path));
  }
  if (matchers_set({!match.path_exact().empty(), !match.path_prefix().empty(),
                    !match.path_regex().empty()}) > 1)
    return "should only contain at most one of PathExact, PathPrefix, or PathRegex";
  return validate_route_regex("PathRegex", match.path_regex());
}

std::string validate_matcher(const RouteHeaderMatch& header) {
  if (matchers_set({header.present(), !header.exact().empty(), !header.prefix().empty(),
                    !header.suffix().empty(), !header.regex().empty()}) != 1)
    return "should only contain one of Present, Exact, Prefix, Suffix, or Regex";
  return validate_route_regex("Regex", header.regex());
}

std::string validate_matcher(const RouteQueryMatch& query) {
  if (matchers_set({query.present(), !query.exact().empty(), !query.regex().empty()}) != 1)
    return "should only contain one of Present, Exact, or Regex";
  return validate_route_regex("Regex", query.regex());
}

template <class Matchers>
std::string validate_matchers(std::string_view field, const Matchers& all) {
  for (int i = 0; i < all.size(); ++i) {
    const auto why =
        all[i].name().empty() ? "missing required Name field" : validate_matcher(all[i]);
    if (!why.empty())
      return fmt::format("{}[{}] {}", field, i, why);
  }
  return {};
}

std::string validate_route_methods(const RouteHttpMatch& match) {
  std::set<std::string_view> seen;
  for (const auto& method : match.methods()) {
    if (std::ranges::find(route_methods, method) == std::end(route_methods))
      return "Methods contains an invalid method " + go_quote(method);
    if (!seen.insert(method).second)
      return "Methods contains " + go_quote(method) + " more than once";
  }
  return {};
}

std::string validate_route_destination(const RouteHttpMatch& match, const RouteDestination& to) {
  const auto& rewrite = to.prefix_rewrite();
  if (!rewrite.empty() && match.path_exact().empty() && match.path_prefix().empty())
    return "cannot make use of PrefixRewrite without configuring either PathExact or PathPrefix";
  if (std::ranges::any_of(rewrite, [](unsigned char c) { return c <= ' ' || c == '\x7f'; }))
    return "PrefixRewrite contains a space or a control character: " + go_quote(rewrite);
  for (const auto& condition : to.retry_on()) {
    if (std::ranges::find(retry_conditions, condition) == std::end(retry_conditions))
      return "contains an invalid retry condition: " + go_quote(condition);
  }
  for (const auto status : to.retry_on_status_codes()) {
    if (status < 100 || status > 599)
      return fmt::format("RetryOnStatusCodes contains an invalid status code {}", status);
  }
  return settings::validate_destination(to);
}

}  // namespace

void kind_traits<ServiceRouter>::normalize(ServiceRouter& entry) {
  for (auto& route : *entry.mutable_routes()) {
    if (route.match().http().methods().empty())
      continue;
    for (auto& method : *route.mutable_match()->mutable_http()->mutable_methods())
      std::ranges::transform(method, method.begin(), [](char c) {
        return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
      });
  }
}

std::string kind_traits<ServiceRouter>::validate(const ServiceRouter& entry) {
  if (entry.name().empty())
    return "Name is required";
  for (int i = 0; i < entry.routes_size(); ++i) {
    const auto& match = entry.routes(i).match().http();
    const auto why = settings::first_error(
        {validate_route_path(match), validate_matchers("Header", match.header()),
         validate_matchers("QueryParam", match.query_param()), validate_route_methods(match),
         validate_route_destination(match, entry.routes(i).destination())});
    if (!why.empty())
      return fmt::format("Route[{}] {}", i, why);
  }
  return {};
}

std::vector<std::string> kind_traits<ServiceRouter>::referenced_services(
    const ServiceRouter& entry) {
  std::set<std::string> found;
  for (const auto& route : entry.routes())
    found.insert(route.destination().service());
  found.erase("");
  found.erase(entry.name());
  return {found.begin(), found.end()};
}

}  // namespace troupe::messages::config_entries
