#include "gateway/xds/resources/api_gateway_rule.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>

#include <re2/re2.h>

#include "gateway/xds/resources/envoy_values.hpp"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/filter/go_regexp.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

// `Matcher` is that of a header or of a query parameter.
template <class Matcher>
void set_named_match(const m::HttpNamedMatch& wanted, Matcher& into) {
  into.set_name(wanted.name());
  if (wanted.match() == "present")
    return into.set_present_match(true);
  auto& text = *into.mutable_string_match();
  if (wanted.match() == "regex")
    text.mutable_safe_regex()->set_regex(wanted.value());
  else if (wanted.match() == "prefix")
    text.set_prefix(wanted.value());
  else if (wanted.match() == "suffix")
    text.set_suffix(wanted.value());
  else
    text.set_exact(wanted.value());
}

// Replaces the path of `into` and adds to its other conditions.
void set_rule_match(const m::HttpRuleMatch& wanted, route_v3::RouteMatch& into) {
  const auto& path = wanted.path();
  if (path.match() == "exact")
    into.set_path(path.value());
  else if (path.match() == "regex")
    into.mutable_safe_regex()->set_regex(path.value());
  else
    into.set_prefix(path.value());
  into.clear_case_sensitive();
  if (!wanted.method().empty()) {
    auto& method = *into.add_headers();
    method.set_name(":method");
    method.mutable_string_match()->set_exact(wanted.method());
  }
  for (const auto& header : wanted.headers())
    set_named_match(header, *into.add_headers());
  for (const auto& parameter : wanted.query())
    set_named_match(parameter, *into.add_query_parameters());
}

// The pattern must match the path together with the query string.
route_v3::HeaderMatcher& add_path_pattern(const std::string& pattern, route_v3::RouteMatch& match) {
  auto& header = *match.add_headers();
  header.set_name(":path");
  header.mutable_string_match()->mutable_safe_regex()->set_regex(pattern);
  return header;
}

void set_path_rewrite(const std::string& pattern, const std::string& path,
                      route_v3::RouteAction& action) {
  std::string substitution;
  for (const char c : path)
    substitution.append(c == '\\' ? 2 : 1, c);
  action.clear_prefix_rewrite();
  action.mutable_regex_rewrite()->mutable_pattern()->set_regex(pattern);
  action.mutable_regex_rewrite()->set_substitution(substitution);
}

// A route has one path condition, which the rule needs. So that of a service-router becomes a
// condition on the :path header, and its PrefixRewrite a pattern.
void move_router_path(route_v3::Route& route) {
  auto& match = *route.mutable_match();
  if (match.has_safe_regex()) {
    auto pattern = match.safe_regex().regex();
    // A \Q without its \E would swallow what is appended.
    if (pattern.find("\\Q") != std::string::npos && m::filter::compile_go_regexp(pattern + "\\E"))
      pattern += "\\E";
    if (pattern.ends_with('$') && !pattern.ends_with("\\$"))
      pattern.pop_back();
    add_path_pattern("(?:" + pattern + ")(?:\\?.*)?", match);
    return;
  }
  const bool ignores_case = match.has_case_sensitive() && !match.case_sensitive().value();
  const auto path = (ignores_case ? "(?i)" : "") +
                    re2::RE2::QuoteMeta(match.has_path() ? match.path() : match.prefix());
  if (match.prefix() != "/")
    add_path_pattern(path + (match.has_path() ? "(?:\\?.*)?" : ".*"), match);
  if (const auto rewrite = route.route().prefix_rewrite(); !rewrite.empty())
    set_path_rewrite("^" + path, rewrite, *route.mutable_route());
}

void rewrite_rule_path(const m::HttpPathMatch& matched, std::string path, route_v3::Route& route) {
  if (!path.starts_with('/'))
    path.insert(0, "/");
  if (matched.match() != "prefix")
    return set_path_rewrite("^.+$", path, *route.mutable_route());
  const auto prefix = re2::RE2::QuoteMeta(matched.value());
  if (!path.ends_with('/') || matched.value().ends_with('/'))
    return set_path_rewrite("^" + prefix, path, *route.mutable_route());
  // From /api to /v1/: /api/x must not become /v1//x, nor /api../x become /v1/../x.
  set_path_rewrite("^" + prefix + "/?", path, *route.mutable_route());
  add_path_pattern(prefix + "(?i)(?:\\.|%2e){2}.*", *route.mutable_match()).set_invert_match(true);
}

void apply_request_filters(const m::HttpRequestFilters& filters, route_v3::RouteAction& action) {
  const auto& timeouts = filters.timeout_filter();
  if (timeouts.request_timeout() > 0)
    values::set_duration(timeouts.request_timeout(), *action.mutable_timeout());
  if (timeouts.idle_timeout() > 0)
    values::set_duration(timeouts.idle_timeout(), *action.mutable_idle_timeout());
  if (!filters.has_retry_filter())
    return;
  const auto& retry = filters.retry_filter();
  m::RouteDestination wanted;
  wanted.set_num_retries(retry.num_retries());
  wanted.set_retry_on_connect_failure(retry.retry_on_connect_failure());
  *wanted.mutable_retry_on() = retry.retry_on();
  *wanted.mutable_retry_on_status_codes() = retry.retry_on_status_codes();
  action.clear_retry_policy();
  set_retry_policy(wanted, action);
}

// Puts the changes of `filters` before those that are there. Envoy removes before it adds, so an
// addition that a later filter removes is left out.
void prepend_header_filters(const google::protobuf::RepeatedPtrField<m::HeaderModifiers>& filters,
                            header_additions& additions,
                            google::protobuf::RepeatedPtrField<std::string>& removals) {
  for (int place = filters.size() - 1; place >= 0; --place) {
    header_additions earlier;
    google::protobuf::RepeatedPtrField<std::string> removed;
    add_header_changes(filters[place], m::format_use::gateway_header, earlier, removed);
    const auto is_removed_later = [&](const auto& addition) {
      return std::ranges::count(removals, m::folded(addition.header().key()), m::folded) > 0;
    };
    earlier.erase(std::remove_if(earlier.begin(), earlier.end(), is_removed_later), earlier.end());
    earlier.MergeFrom(additions);
    additions.Swap(&earlier);
    removals.MergeFrom(removed);
  }
}

// `Scope` is a rule or one of its services.
template <class Scope>
void prepend_scope_headers(const Scope& scope, route_v3::Route& route) {
  prepend_header_filters(scope.filters().headers(), *route.mutable_request_headers_to_add(),
                         *route.mutable_request_headers_to_remove());
  prepend_header_filters(scope.response_filters().headers(),
                         *route.mutable_response_headers_to_add(),
                         *route.mutable_response_headers_to_remove());
}

// `route` is one of the service's chain.
void apply_rule(const m::HttpRouteRule& rule, const m::HttpRuleMatch& match,
                const m::HttpRouteService& service, route_v3::Route& route) {
  move_router_path(route);
  set_rule_match(match, *route.mutable_match());
  prepend_scope_headers(service, route);
  prepend_scope_headers(rule, route);
  if (!route.has_route())
    return;
  apply_request_filters(rule.filters(), *route.mutable_route());
  apply_request_filters(service.filters(), *route.mutable_route());
  const auto& own_path = service.filters().url_rewrite().path();
  const auto& path = own_path.empty() ? rule.filters().url_rewrite().path() : own_path;
  if (!path.empty())
    rewrite_rule_path(match.path(), path, route);
}

// A rule, its service and that one's router may each be within the limit.
void close_if_oversized(route_v3::Route& route) {
  if (std::max(route.request_headers_to_add_size(), route.response_headers_to_add_size()) <=
      m::config_entries::envoy_header_additions)
    return;
  route.clear_request_headers_to_add();
  route.clear_response_headers_to_add();
  route.mutable_direct_response()->set_status(500);
}

// Envoy draws one number for a request and compares it with the share of each route that it tries.
// Unlike weighted clusters, this leaves each service its own router, rewrite, retries and timeouts.
void set_cumulative_share(double share, route_v3::RouteMatch& match) {
  auto& fraction = *match.mutable_runtime_fraction()->mutable_default_value();
  fraction.set_denominator(envoy::type::v3::FractionalPercent::MILLION);
  fraction.set_numerator(static_cast<std::uint32_t>(std::lround(share * 1e6)));
}

}  // namespace

std::vector<route_v3::Route> rule_routes(const m::HttpRouteRule& rule,
                                         const m::HttpRuleMatch& match,
                                         const gateway_backends& backends) {
  if (rule.services().empty())
    return {closed_route(match)};
  std::int64_t total = 0;
  for (const auto& service : rule.services())
    total += service.weight();
  std::vector<route_v3::Route> routes;
  std::int64_t so_far = 0;
  for (const auto& service : rule.services()) {
    so_far += service.weight();
    route_v3::VirtualHost chain;
    add_chain_routes(*backends.at(service.name()), chain);
    for (auto& route : *chain.mutable_routes()) {
      apply_rule(rule, match, service, route);
      close_if_oversized(route);
      if (so_far < total)
        set_cumulative_share(static_cast<double>(so_far) / static_cast<double>(total),
                             *route.mutable_match());
      routes.push_back(std::move(route));
    }
  }
  return routes;
}

route_v3::Route closed_route(const m::HttpRuleMatch& match) {
  route_v3::Route route;
  set_rule_match(match, *route.mutable_match());
  route.mutable_direct_response()->set_status(500);
  return route;
}

}  // namespace troupe::gateway::xds
