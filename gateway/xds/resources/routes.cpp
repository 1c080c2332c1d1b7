#include "gateway/xds/resources/routes.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using m::config_entries::header_defect;
using m::config_entries::match_defect;
using header_option = envoy::config::core::v3::HeaderValueOption;

const m::ChainNode& node_of(const m::ProxyUpstream& upstream, const std::string& name) {
  const auto found = upstream.chain().nodes().find(name);
  return found == upstream.chain().nodes().end() ? m::ChainNode::default_instance() : found->second;
}

void set_header_match(const m::RouteHeaderMatch& wanted, route_v3::HeaderMatcher& into) {
  into.set_name(wanted.name());
  into.set_invert_match(wanted.invert());
  if (!wanted.exact().empty())
    into.mutable_string_match()->set_exact(wanted.exact());
  else if (!wanted.regex().empty())
    into.mutable_string_match()->mutable_safe_regex()->set_regex(wanted.regex());
  else if (!wanted.prefix().empty())
    into.mutable_string_match()->set_prefix(wanted.prefix());
  else if (!wanted.suffix().empty())
    into.mutable_string_match()->set_suffix(wanted.suffix());
  else
    into.set_present_match(true);
}

void set_parameter_match(const m::RouteQueryMatch& wanted, route_v3::QueryParameterMatcher& into) {
  into.set_name(wanted.name());
  if (!wanted.exact().empty())
    into.mutable_string_match()->set_exact(wanted.exact());
  else if (!wanted.regex().empty())
    into.mutable_string_match()->mutable_safe_regex()->set_regex(wanted.regex());
  else
    into.set_present_match(true);
}

void set_route_match(const m::RouteHttpMatch& wanted, route_v3::RouteMatch& into) {
  if (!wanted.path_exact().empty())
    into.set_path(wanted.path_exact());
  else if (!wanted.path_regex().empty())
    into.mutable_safe_regex()->set_regex(wanted.path_regex());
  else
    into.set_prefix(wanted.path_prefix().empty() ? "/" : wanted.path_prefix());
  if (wanted.case_insensitive())
    into.mutable_case_sensitive()->set_value(false);
  for (const auto& header : wanted.header())
    set_header_match(header, *into.add_headers());
  if (!wanted.methods().empty()) {
    auto& method = *into.add_headers();
    method.set_name(":method");
    // The entry's validation admits only the standard methods, so none needs escaping.
    method.mutable_string_match()->mutable_safe_regex()->set_regex(
        fmt::format("{}", fmt::join(wanted.methods(), "|")));
  }
  for (const auto& parameter : wanted.query_param())
    set_parameter_match(parameter, *into.add_query_parameters());
}

void add_router_route(const m::ProxyUpstream& upstream, const m::ChainRoute& wanted,
                      route_v3::Route& route) {
  const auto& destination = wanted.definition().destination();
  set_route_match(wanted.definition().match().http(), *route.mutable_match());
  auto& action = *route.mutable_route();
  set_route_action(upstream, wanted.next_node(), action);
  action.set_prefix_rewrite(destination.prefix_rewrite());
  // A negative timeout becomes 0, which turns Envoy's default off.
  if (destination.request_timeout() != 0)
    values::set_duration(destination.request_timeout(), *action.mutable_timeout());
  if (destination.idle_timeout() != 0)
    values::set_duration(destination.idle_timeout(), *action.mutable_idle_timeout());
  set_retry_policy(destination, action);
  change_headers(destination.request_headers(), destination.response_headers(), route);
}

bool is_usable_hash_policy(const m::HashPolicy& policy) {
  return policy.source_ip() ||
         (!policy.field_value().empty() && values::is_single_line(policy.field_value()) &&
          values::is_single_line(policy.cookie_config().path()));
}

void set_hash_cookie(const m::HashPolicy& wanted, route_v3::RouteAction::HashPolicy::Cookie& into) {
  const auto& cookie = wanted.cookie_config();
  into.set_name(wanted.field_value());
  into.set_path(cookie.path());
  // With a TTL Envoy generates the cookie; 0 makes it a session cookie.
  if (cookie.session() || cookie.ttl() > 0)
    values::set_duration(cookie.ttl(), *into.mutable_ttl());
}

void add_header_values(const google::protobuf::Map<std::string, std::string>& wanted,
                       m::format_use use, header_option::HeaderAppendAction action,
                       header_additions& additions,
                       google::protobuf::RepeatedPtrField<std::string>& removals) {
  const std::map<std::string, std::string> sorted(wanted.begin(), wanted.end());
  for (const auto& [name, value] : sorted) {
    if (!header_defect(name, value, use).empty() ||
        additions.size() >= m::config_entries::envoy_header_additions) {
      // The receiver must not take the sender's value for the one that was to replace it.
      if (action == header_option::OVERWRITE_IF_EXISTS_OR_ADD && header_defect(name).empty())
        *removals.Add() = name;
      continue;
    }
    auto& added = *additions.Add();
    added.mutable_header()->set_key(name);
    added.mutable_header()->set_value(m::parse_envoy_format(value, use).escaped);
    added.set_append_action(action);
    added.set_keep_empty_value(value.empty());
  }
}

void report_router_route(const std::string& owner, const m::ServiceRoute& route,
                         resource_set& out) {
  if (const auto why = match_defect(route); !why.empty())
    out.warn(owner + "is left out: " + why);
  if (route.match().http().case_insensitive() && !route.match().http().path_regex().empty())
    out.warn(owner + "sets CaseInsensitive, which does not apply to PathRegex; use (?i)");
}

}  // namespace

void add_chain_routes(const m::ProxyUpstream& upstream, route_v3::VirtualHost& host) {
  if (cluster_name_of(upstream).empty())
    return;
  const auto& start = upstream.chain().start_node();
  const auto& routes = node_of(upstream, start).routes();
  for (const auto& route : routes) {
    if (match_defect(route.definition()).empty())
      add_router_route(upstream, route, *host.add_routes());
  }
  if (!routes.empty())
    return;
  auto& route = *host.add_routes();
  route.mutable_match()->set_prefix("/");
  set_route_action(upstream, start, *route.mutable_route());
}

void set_route_action(const m::ProxyUpstream& upstream, const std::string& node,
                      route_v3::RouteAction& action) {
  const auto& name = node.empty() ? upstream.chain().start_node() : node;
  const auto& next = node_of(upstream, name);
  if (!next.routes().empty()) {
    set_route_action(upstream, next.routes().rbegin()->next_node(), action);
    return;
  }
  // A route has one timeout, so the longest of its splits applies. A negative one is unlimited.
  auto timeout = next.resolver().request_timeout();
  for (const auto& split : next.splits()) {
    auto& share = *action.mutable_weighted_clusters()->add_clusters();
    share.set_name(cluster_name_of(upstream, split.next_node()));
    share.mutable_weight()->set_value(
        static_cast<std::uint32_t>(std::lround(std::max(split.weight(), 0.0F) * 100)));
    change_headers(split.definition().request_headers(), split.definition().response_headers(),
                   share);
    const auto own = node_of(upstream, split.next_node()).resolver().request_timeout();
    timeout = timeout < 0 || own < 0 ? -1 : std::max(timeout, own);
  }
  if (next.splits().empty())
    action.set_cluster(cluster_name_of(upstream, name));
  if (timeout != 0)
    values::set_duration(timeout, *action.mutable_timeout());
  set_hash_policies(next.load_balancer(), action);
}

void set_hash_policies(const m::LoadBalancer& wanted, route_v3::RouteAction& action) {
  if (wanted.policy() != "ring_hash" && wanted.policy() != "maglev")
    return;
  for (const auto& policy : wanted.hash_policies()) {
    if (!is_usable_hash_policy(policy))
      continue;
    auto& added = *action.add_hash_policy();
    added.set_terminal(policy.terminal());
    if (policy.source_ip())
      added.mutable_connection_properties()->set_source_ip(true);
    else if (policy.field() == "header")
      added.mutable_header()->set_header_name(policy.field_value());
    else if (policy.field() == "cookie")
      set_hash_cookie(policy, *added.mutable_cookie());
    else
      added.mutable_query_parameter()->set_name(policy.field_value());
  }
}

void set_retry_policy(const m::RouteDestination& wanted, route_v3::RouteAction& action) {
  std::vector<std::string_view> conditions(wanted.retry_on().begin(), wanted.retry_on().end());
  if (wanted.retry_on_connect_failure() &&
      std::ranges::find(conditions, "connect-failure") == conditions.end())
    conditions.emplace_back("connect-failure");
  if (!wanted.retry_on_status_codes().empty())
    conditions.emplace_back("retriable-status-codes");
  if (conditions.empty() && wanted.num_retries() == 0)
    return;
  auto& policy = *action.mutable_retry_policy();
  policy.set_retry_on(fmt::format("{}", fmt::join(conditions, ",")));
  *policy.mutable_retriable_status_codes() = wanted.retry_on_status_codes();
  if (wanted.num_retries() > 0)
    policy.mutable_num_retries()->set_value(wanted.num_retries());
}

void add_header_changes(const m::HeaderModifiers& wanted, m::format_use use,
                        header_additions& additions,
                        google::protobuf::RepeatedPtrField<std::string>& removals) {
  add_header_values(wanted.add(), use, header_option::APPEND_IF_EXISTS_OR_ADD, additions, removals);
  add_header_values(wanted.set(), use, header_option::OVERWRITE_IF_EXISTS_OR_ADD, additions,
                    removals);
  for (const auto& name : wanted.remove()) {
    if (header_defect(name).empty())
      *removals.Add() = name;
  }
}

void report_header_changes(const std::string& owner, const m::HeaderModifiers& wanted,
                           resource_set& out, m::format_use use) {
  for (const auto& why : m::config_entries::envoy_defects(wanted, use))
    out.warn(owner + "a header change is left out: " + why);
}

void report_routes(const m::ProxyUpstream& upstream, resource_set& out) {
  const auto owner = about(upstream);
  for (const auto& [name, node] : upstream.chain().nodes()) {
    for (int i = 0; i < node.routes_size(); ++i) {
      const auto& route = node.routes(i).definition();
      report_router_route(fmt::format("{}Route[{}] ", owner, i), route, out);
      report_header_changes(owner, route.destination().request_headers(), out);
      report_header_changes(owner, route.destination().response_headers(), out);
    }
    for (const auto& split : node.splits()) {
      report_header_changes(owner, split.definition().request_headers(), out);
      report_header_changes(owner, split.definition().response_headers(), out);
    }
    if (!std::ranges::all_of(node.load_balancer().hash_policies(), is_usable_hash_policy))
      out.warn(owner + "a hash policy without a valid FieldValue is left out");
  }
}

}  // namespace troupe::gateway::xds
