#include "messages/config_entry/kinds/gateway_routes.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string_view>

#include <fmt/format.h>

#include "messages/config_entry/kinds/api_gateway.hpp"
#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/filter/go_regexp.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

using settings::first_error;
using settings::validate_one_of;

// The first error of a list, with its place.
template <class List, class Validate>
std::string validate_each(std::string_view field, const List& all, Validate validate) {
  for (int i = 0; i < all.size(); ++i) {
    if (const auto why = validate(all[i]); !why.empty())
      return fmt::format("{}[{}]: {}", field, i, why);
  }
  return {};
}

template <class Route>
void normalize_gateway_route(Route& route) {
  route.clear_status();
  for (auto& parent : *route.mutable_parents()) {
    if (parent.kind().empty())
      parent.set_kind(kind_traits<ApiGateway>::name);
  }
}

std::string validate_parent(const EntryReference& parent) {
  if (parent.kind() != kind_traits<ApiGateway>::name)
    return "unsupported parent kind: " + go_quote(parent.kind()) + ", must be 'api-gateway'";
  return parent.name().empty() ? "Name is required" : "";
}

std::string validate_backend_name(const std::string& name) {
  return name.empty() || name == "*" ? "Name must be that of one service" : "";
}

bool has_space_or_control(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c == '\x7f'; });
}

std::string validate_match_regex(const std::string& pattern) {
  if (pattern.empty())
    return "Value is required for the match type regex";
  const auto compiled = filter::compile_go_regexp(pattern);
  return compiled ? "" : "Value is invalid: " + compiled.error().detail;
}

std::string validate_named_match(const HttpNamedMatch& match,
                                 std::initializer_list<std::string_view> types) {
  constexpr std::size_t envoy_name_bytes_max = 1024;
  if (match.name().empty() || match.name().size() > envoy_name_bytes_max ||
      has_space_or_control(match.name()))
    return "Name is required: at most 1024 bytes, without spaces or control characters";
  if (match.match().empty())
    return fmt::format("Match is required: one of {}", fmt::join(types, ", "));
  if (match.value().empty() && (match.match() == "prefix" || match.match() == "suffix"))
    return "Value is required for the match type " + match.match();
  return match.match() == "regex" ? validate_match_regex(match.value())
                                  : validate_one_of("Match", match.match(), types);
}

std::string validate_path_match(const HttpPathMatch& path) {
  if (path.match() == "regex")
    return validate_match_regex(path.value());
  if (!path.value().starts_with('/') || has_space_or_control(path.value()) ||
      path.value().find_first_of("?#") != std::string::npos)
    return "Path.Value must start with '/' and be only a path: " + go_quote(path.value());
  return validate_one_of("Path.Match", path.match(), {"exact", "prefix", "regex"});
}

std::string validate_rule_match(const HttpRuleMatch& match) {
  const auto header = [](const HttpNamedMatch& each) {
    return validate_named_match(each, {"exact", "prefix", "present", "regex", "suffix"});
  };
  const auto query = [](const HttpNamedMatch& each) {
    return validate_named_match(each, {"exact", "present", "regex"});
  };
  return first_error({validate_path_match(match.path()),
                      validate_one_of("Method", match.method(),
                                      {"CONNECT", "DELETE", "GET", "HEAD", "OPTIONS", "PATCH",
                                       "POST", "PUT", "TRACE"}),
                      validate_each("Headers", match.headers(), header),
                      validate_each("Query", match.query(), query)});
}

std::string validate_retry_filter(const HttpRetryFilter& retry) {
  for (const auto status : retry.retry_on_status_codes()) {
    if (status < 100 || status > 599)
      return fmt::format("RetryOnStatusCodes contains an invalid status code {}", status);
  }
  return validate_each("RetryOn", retry.retry_on(), [](const std::string& condition) {
    return validate_one_of("condition", condition,
                           {"5xx", "gateway-error", "reset", "connect-failure", "envoy-ratelimited",
                            "retriable-4xx", "refused-stream", "cancelled", "deadline-exceeded",
                            "internal", "unavailable", "resource-exhausted"});
  });
}

// Of a rule or of one of its services.
template <class Scope>
std::string validate_route_filters(const Scope& scope) {
  const auto& filters = scope.filters();
  const auto& rewrite = filters.url_rewrite().path();
  if (has_space_or_control(rewrite) || rewrite.find_first_of("?#\\") != std::string::npos)
    return "URLRewrite.Path must be only a path: " + go_quote(rewrite);
  if (filters.timeout_filter().request_timeout() < 0 || filters.timeout_filter().idle_timeout() < 0)
    return "TimeoutFilter must not be negative";
  const auto headers = [](const HeaderModifiers& each) {
    return settings::validate_modifiers("header", each);
  };
  return first_error(
      {validate_each("Filters.Headers", filters.headers(), headers),
       validate_each("ResponseFilters.Headers", scope.response_filters().headers(), headers),
       validate_retry_filter(filters.retry_filter()), validate_gateway_jwt(filters.jwt())});
}

std::string validate_rule_service(const HttpRouteService& service) {
  if (service.weight() < 0 || service.weight() > std::numeric_limits<std::int32_t>::max())
    return fmt::format("Weight {} is out of range", service.weight());
  if (!service.filters().jwt().providers().empty())
    return "a JWT filter belongs in the Filters of the rule";
  return first_error({validate_backend_name(service.name()), validate_route_filters(service)});
}

std::string validate_route_rule(const HttpRouteRule& rule) {
  return first_error({validate_each("Matches", rule.matches(), validate_rule_match),
                      validate_route_filters(rule),
                      validate_each("Services", rule.services(), validate_rule_service)});
}

void normalize_rule_match(HttpRuleMatch& match) {
  auto& method = *match.mutable_method();
  std::ranges::transform(method, method.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  auto& path = *match.mutable_path();
  path.set_match(path.match().empty() ? "prefix" : folded(path.match()));
  if (path.match() == "prefix" && path.value().empty())
    path.set_value("/");
  for (auto* all : {match.mutable_headers(), match.mutable_query()}) {
    for (auto& each : *all)
      each.set_match(folded(each.match()));
  }
}

}  // namespace

void kind_traits<HttpRoute>::normalize(HttpRoute& entry) {
  normalize_gateway_route(entry);
  for (auto& rule : *entry.mutable_rules()) {
    // Present or not, they read the same, so writing back what was read is no change.
    rule.mutable_filters();
    rule.mutable_response_filters();
    for (auto& match : *rule.mutable_matches())
      normalize_rule_match(match);
    for (auto& service : *rule.mutable_services()) {
      service.mutable_filters();
      service.mutable_response_filters();
      if (service.weight() == 0)
        service.set_weight(1);
    }
  }
}

std::string kind_traits<HttpRoute>::validate(const HttpRoute& entry) {
  if (entry.name().empty())
    return "Name is required";
  const auto host = [](const std::string& each) {
    return each == "*" ? std::string() : validate_gateway_host(each);
  };
  return first_error({validate_each("Parents", entry.parents(), validate_parent),
                      validate_each("Hostnames", entry.hostnames(), host),
                      validate_each("Rules", entry.rules(), validate_route_rule)});
}

void kind_traits<TcpRoute>::normalize(TcpRoute& entry) {
  normalize_gateway_route(entry);
}

std::string kind_traits<TcpRoute>::validate(const TcpRoute& entry) {
  if (entry.name().empty())
    return "Name is required";
  if (entry.services_size() > 1)
    return "tcp-route currently only supports one service";
  const auto service = [](const TcpRouteService& each) {
    return validate_backend_name(each.name());
  };
  return first_error({validate_each("Parents", entry.parents(), validate_parent),
                      validate_each("Services", entry.services(), service)});
}

}  // namespace troupe::messages::config_entries
