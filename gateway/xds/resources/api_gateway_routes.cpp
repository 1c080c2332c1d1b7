#include "gateway/xds/resources/api_gateway_routes.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "gateway/xds/resources/api_gateway_rule.hpp"
#include "gateway/xds/resources/authorization.hpp"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using m::config_entries::attached_http_route;

// Higher ranks are tried first, as in the Kubernetes Gateway API. That leaves regular expressions
// open: they come before prefixes, or the prefix "/" would hide them all.
auto rank_of_match(const m::HttpRuleMatch& match) {
  const auto& path = match.path();
  return std::tuple(path.match() == "exact", path.match() == "regex",
                    path.match() == "prefix" ? path.value().size() : 0, !match.method().empty(),
                    match.headers_size(), match.query_size());
}

// That of the route's most specific host name that covers `host`; 0: there is none.
std::size_t rank_for_host(const attached_http_route& attached, const std::string& host) {
  std::size_t best = 0;
  for (const auto& own : attached.hosts) {
    if (m::config_entries::host_covers(own, host))
      best = std::max(best, own.size() + (own.starts_with('*') ? 0 : 1));
  }
  return best;
}

// What a request needs besides the listener's override: the rule's requirement, else the listener's
// default, without the claims that the override sets for the same provider.
m::JwtRequirement overridable_jwt(const m::ApiGatewayListener& listener,
                                  const m::HttpRouteRule& rule) {
  const bool has_own = !rule.filters().jwt().providers().empty();
  auto wanted = has_own ? rule.filters().jwt() : listener.default_().jwt();
  const auto& overriding = listener.override().jwt().providers();
  bool shares_provider = false;
  for (auto& provider : *wanted.mutable_providers()) {
    const auto same = std::ranges::find(overriding, m::folded(provider.name()),
                                        [](const auto& each) { return m::folded(each.name()); });
    if (same == overriding.end())
      continue;
    shares_provider = true;
    const auto is_overridden = [&](const m::JwtClaimCheck& claim) {
      return std::ranges::any_of(same->verify_claims(), [&](const auto& other) {
        return std::ranges::equal(claim.path(), other.path());
      });
    };
    auto& claims = *provider.mutable_verify_claims();
    claims.erase(std::remove_if(claims.begin(), claims.end(), is_overridden), claims.end());
  }
  return has_own || shares_provider || overriding.empty() ? wanted : m::JwtRequirement();
}

struct ranked_match {
  decltype(rank_of_match({})) rank;
  std::vector<route_v3::Route> routes;
};

std::vector<ranked_match> matches_of_route(const m::ProxyConfig& config,
                                           const gateway_backends& backends,
                                           const m::ApiGatewayListener& listener,
                                           const attached_http_route& attached) {
  google::protobuf::RepeatedPtrField<m::HttpRuleMatch> everything;
  auto& any_path = *everything.Add()->mutable_path();
  any_path.set_match("prefix");
  any_path.set_value("/");
  std::vector<ranked_match> all;
  for (const auto& rule : attached.route->rules()) {
    const auto jwt = overridable_jwt(listener, rule);
    for (const auto& match : rule.matches().empty() ? everything : rule.matches()) {
      if (!m::config_entries::match_defect(match).empty())
        continue;
      all.push_back({rank_of_match(match), attached.problem.empty()
                                               ? rule_routes(rule, match, backends)
                                               : std::vector{closed_route(match)}});
      for (auto& route : all.back().routes) {
        route.set_name(attached.route->name());
        if (route.has_direct_response())
          continue;
        require_jwt(config, listener.override().jwt(), route);
        require_jwt(config, jwt, route);
      }
    }
  }
  return all;
}

// The routes that cover a host, as their host's rank and their place in the listener's list.
using covering_routes = std::vector<std::pair<std::size_t, std::size_t>>;

void add_ranked_routes(const covering_routes& covering,
                       const std::vector<std::vector<ranked_match>>& by_route,
                       route_v3::VirtualHost& host) {
  std::vector<std::pair<std::size_t, const ranked_match*>> all;
  for (const auto& [host_rank, place] : covering) {
    for (const auto& match : by_route[place])
      all.emplace_back(host_rank, &match);
  }
  // Among equals the oldest route and its first rule stay in front.
  std::ranges::stable_sort(all, std::greater(), [](const auto& each) {
    return std::pair(each.first, each.second->rank);
  });
  for (const auto& [host_rank, match] : all)
    host.mutable_routes()->Add(match->routes.begin(), match->routes.end());
}

}  // namespace

// Envoy tries one virtual host only, so each also has the routes of the wildcards that cover it.
void add_gateway_hosts(const m::ProxyConfig& config, const gateway_backends& backends,
                       const m::config_entries::bound_listener& bound,
                       route_v3::RouteConfiguration& out) {
  std::vector<std::vector<ranked_match>> by_route;
  std::set<std::string> hosts;
  for (const auto& attached : bound.http_routes) {
    by_route.push_back(matches_of_route(config, backends, *bound.listener, attached));
    hosts.insert(attached.hosts.begin(), attached.hosts.end());
  }
  std::map<covering_routes, route_v3::VirtualHost*> known;
  for (const auto& host : hosts) {
    covering_routes covering;
    for (std::size_t place = 0; place < by_route.size(); ++place) {
      if (const auto rank = rank_for_host(bound.http_routes[place], host); rank > 0)
        covering.emplace_back(rank, place);
    }
    auto& shared = known[covering];
    if (shared == nullptr) {
      shared = out.add_virtual_hosts();
      shared->set_name(host);
      add_ranked_routes(covering, by_route, *shared);
    }
    shared->add_domains(host);
  }
  out.set_ignore_port_in_host_matching(true);
}

}  // namespace troupe::gateway::xds
