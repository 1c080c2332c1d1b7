#include "messages/config_entry/route_binding.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <type_traits>

#include <fmt/format.h>

#include "messages/config_entry/chain_entries.hpp"
#include "messages/config_entry/jwt_references.hpp"
#include "messages/config_entry/kinds/certificates.hpp"
#include "messages/config_entry/proxy_rejections.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

EntryCondition make_condition(const char* type, bool holds, const char* reason,
                              std::string message) {
  EntryCondition condition;
  condition.set_type(type);
  condition.set_status(holds ? "True" : "False");
  condition.set_reason(reason);
  condition.set_message(std::move(message));
  return condition;
}

EntryCondition rejected_condition(std::string_view rejection) {
  return make_condition("Programmed", false, "RejectedByProxy",
                        fmt::format("an instance of the gateway rejected the {}", rejection));
}

template <class Route>
constexpr const char* listener_protocol_for = std::is_same_v<Route, HttpRoute> ? "http" : "tcp";

template <class Route>
EntryCondition route_acceptance(const Route& route, const chain_protocol& protocol_of) {
  const auto services = backends_of(route);
  if (services.empty())
    return make_condition("Accepted", false, "NoUpstreamServicesTargeted",
                          "route must target at least one upstream");
  for (const auto& service : services) {
    const auto protocol = protocol_of(service);
    if (!protocol)
      return make_condition("Accepted", false, "InvalidDiscoveryChain",
                            "service " + go_quote(service) + ": " + protocol.error().detail);
    if (is_http_like(*protocol) != std::is_same_v<Route, HttpRoute>)
      return make_condition(
          "Accepted", false, "InvalidDiscoveryChain",
          fmt::format("route protocol does not match targeted service protocol: {} has {}",
                      go_quote(service), go_quote(*protocol)));
  }
  return make_condition("Accepted", true, "Accepted", "route is valid");
}

// The hosts that both the listener and the route match.
std::vector<std::string> common_hosts(const ApiGatewayListener& listener, const HttpRoute& route) {
  const auto own = listener.hostname().empty() ? "*" : folded(listener.hostname());
  if (route.hostnames().empty())
    return {own};
  std::set<std::string> hosts;
  for (const auto& written : route.hostnames()) {
    auto host = folded(written);
    if (host_covers(own, host))
      hosts.insert(std::move(host));
    else if (host_covers(host, own))
      hosts.insert(own);
  }
  return {hosts.begin(), hosts.end()};
}

template <class Entries>
bool has_entry_named(const Entries& all, const std::string& name) {
  return std::ranges::any_of(all,
                             [&](const auto& each) { return folded(each.name()) == folded(name); });
}

template <class Route>
std::vector<const Route*> oldest_first(const google::protobuf::RepeatedPtrField<Route>& routes) {
  std::vector<const Route*> sorted(routes.pointer_begin(), routes.pointer_end());
  std::ranges::sort(sorted, {}, [](const Route* route) {
    return std::tuple<std::int64_t, const std::string&>(route->create_index(), route->name());
  });
  return sorted;
}

class route_binder {
 public:
  route_binder(const ProxyConfig& config, const chain_protocol& protocol_of,
               std::string_view rejections)
      : config_(config),
        gateway_(config.api_gateway().gateway()),
        protocol_of_(protocol_of),
        rejections_(rejections) {}

  gateway_binding bind() && {
    *out_.status.add_conditions() =
        make_condition("Accepted", true, "Accepted", "gateway is valid");
    for (const auto& listener : gateway_.listeners())
      resolve_references(out_.listeners.emplace_back(bound_listener{&listener, {}, {}, {}}));
    const auto tcp_routes = oldest_first(config_.api_gateway().tcp_routes());
    for (const auto* route : tcp_routes)
      attach(*route);
    for (auto& bound : out_.listeners) {
      find_conflict(bound);
      if (const auto why = rejection_for(*bound.listener, rejections_); !why.empty())
        add_listener_condition(bound, rejected_condition(why));
    }
    for (const auto* route : tcp_routes)
      report(*route);
    for (const auto* route : oldest_first(config_.api_gateway().http_routes())) {
      attach(*route);
      report(*route);
    }
    return std::move(out_);
  }

 private:
  void add_listener_condition(const bound_listener& bound, EntryCondition condition) {
    auto& resource = *condition.mutable_resource();
    resource.set_kind(gateway_.kind());
    resource.set_name(gateway_.name());
    resource.set_section_name(bound.listener->name());
    *out_.status.add_conditions() = std::move(condition);
  }

  // Each of the next two: empty if nothing is missing.
  std::string missing_certificate(const ApiGatewayListener& listener) const {
    const auto& entries = config_.api_gateway();
    for (const auto& wanted : listener.tls().certificates()) {
      if (wanted.kind() == kind_traits<InlineCertificate>::name
              ? !has_entry_named(entries.inline_certificates(), wanted.name())
              : !has_entry_named(entries.file_certificates(), wanted.name()))
        return fmt::format("{} {} does not exist", wanted.kind(), go_quote(wanted.name()));
    }
    return {};
  }

  template <class... Sources>
  std::string missing_provider(const Sources&... sources) const {
    provider_names names;
    (add_provider_names(sources, names), ...);
    for (const auto& name : names) {
      if (!has_entry_named(config_.jwt_providers(), name))
        return fmt::format("jwt-provider {} does not exist", go_quote(name));
    }
    return {};
  }

  void resolve_references(bound_listener& bound) {
    const auto& listener = *bound.listener;
    bound.problem = missing_certificate(listener);
    const bool lacks_certificate = !bound.problem.empty();
    if (!lacks_certificate)
      bound.problem = missing_provider(listener.override().jwt(), listener.default_().jwt());
    if (bound.problem.empty())
      return add_listener_condition(
          bound, make_condition("ResolvedRefs", true, "ResolvedRefs", "resolved refs"));
    add_listener_condition(
        bound, make_condition("ResolvedRefs", false,
                              lacks_certificate ? "InvalidCertificateRef" : "InvalidJWTProviderRef",
                              bound.problem));
    *out_.status.mutable_conditions(0) = make_condition(
        "Accepted", false, lacks_certificate ? "InvalidCertificates" : "InvalidJWTProviders",
        not_served(bound));
  }

  void find_conflict(bound_listener& bound) {
    if (bound.tcp_routes.size() <= 1)
      return add_listener_condition(bound, make_condition("Conflicted", false, "NoConflict",
                                                          "listener has no route conflicts"));
    auto why =
        fmt::format("a TCP listener takes one route, but {} and {} both bind to it",
                    go_quote(bound.tcp_routes[0]->name()), go_quote(bound.tcp_routes[1]->name()));
    add_listener_condition(bound, make_condition("Conflicted", true, "RouteConflict", why));
    if (bound.problem.empty())
      bound.problem = std::move(why);
  }

  static std::string not_served(const bound_listener& bound) {
    return "listener " + go_quote(bound.listener->name()) + " is not served: " + bound.problem;
  }

  bool is_this_gateway(const EntryReference& parent) const {
    return folded(parent.name()) == folded(gateway_.name());
  }

  static bool is_section(const EntryReference& parent, const bound_listener& bound) {
    return parent.section_name().empty() || parent.section_name() == bound.listener->name();
  }

  template <class Route>
  bool asks_for(const Route& route, const bound_listener& bound) const {
    return bound.listener->protocol() == listener_protocol_for<Route> &&
           std::ranges::any_of(route.parents(), [&](const EntryReference& parent) {
             return is_this_gateway(parent) && is_section(parent, bound);
           });
  }

  // Empty: it is accepted.
  template <class Route>
  std::string rejection_of(const Route& route) const {
    auto accepted = route_acceptance(route, protocol_of_);
    return accepted.status() == "True" ? std::string() : accepted.message();
  }

  void attach(const TcpRoute& route) {
    if (!rejection_of(route).empty())
      return;
    for (auto& bound : out_.listeners) {
      if (asks_for(route, bound))
        bound.tcp_routes.push_back(&route);
    }
  }

  void attach(const HttpRoute& route) {
    auto problem = missing_provider(route);
    if (problem.empty())
      problem = rejection_of(route);
    for (auto& bound : out_.listeners) {
      auto hosts = common_hosts(*bound.listener, route);
      if (asks_for(route, bound) && !hosts.empty())
        bound.http_routes.push_back({&route, std::move(hosts), problem});
    }
  }

  // Empty: the listener serves the route.
  template <class Route>
  static std::string obstacle(const Route& route, const bound_listener& bound) {
    const auto& listener = *bound.listener;
    if (listener.protocol() != listener_protocol_for<Route>)
      return fmt::format("listener {} has the protocol {}", go_quote(listener.name()),
                         listener.protocol());
    if constexpr (std::is_same_v<Route, HttpRoute>) {
      if (common_hosts(listener, route).empty())
        return fmt::format("listener {} takes none of the route's host names",
                           go_quote(listener.name()));
    }
    return bound.problem.empty() ? std::string() : not_served(bound);
  }

  template <class Route>
  EntryCondition bound_condition(const Route& route, const EntryReference& parent) const {
    if constexpr (std::is_same_v<Route, HttpRoute>) {
      if (auto why = missing_provider(route); !why.empty())
        return make_condition("Bound", false, "JWTProvidersNotFound", std::move(why));
    }
    if (const auto why = rejection_of(route); !why.empty())
      return make_condition("Bound", false, "FailedToBind", "route is not accepted: " + why);
    std::vector<std::string> obstacles;
    for (const auto& bound : out_.listeners) {
      if (is_section(parent, bound) && obstacles.emplace_back(obstacle(route, bound)).empty())
        return make_condition("Bound", true, "Bound", "successfully bound route");
    }
    if (obstacles.empty())
      obstacles.push_back("the gateway has no listener " + go_quote(parent.section_name()));
    return make_condition("Bound", false, "FailedToBind",
                          fmt::format("{}", fmt::join(obstacles, "; ")));
  }

  template <class Route>
  void report(const Route& route) {
    auto& conditions = out_.routes[{route.kind(), route.name()}];
    for (const auto& parent : route.parents()) {
      if (!is_this_gateway(parent))
        continue;
      *conditions.emplace_back(bound_condition(route, parent)).mutable_resource() = parent;
      for (const auto& bound : out_.listeners) {
        const auto why = rejection_for(*bound.listener, rejections_);
        if (why.empty() || !is_section(parent, bound) || !obstacle(route, bound).empty())
          continue;
        auto& resource = *conditions.emplace_back(rejected_condition(why)).mutable_resource();
        (resource = parent).set_section_name(bound.listener->name());
      }
    }
  }

  const ProxyConfig& config_;
  const ApiGateway& gateway_;
  const chain_protocol& protocol_of_;
  std::string_view rejections_;
  gateway_binding out_;
};

}  // namespace

gateway_binding bind_routes(const ProxyConfig& config, const chain_protocol& protocol_of,
                            std::string_view rejections) {
  return route_binder(config, protocol_of, rejections).bind();
}

void add_gateway_entries(const google::protobuf::RepeatedPtrField<ConfigEntry>& entries,
                         ProxyConfig& config) {
  auto& out = *config.mutable_api_gateway();
  for (const auto& entry : entries) {
    if (entry.has_api_gateway())
      *out.mutable_gateway() = entry.api_gateway();
    else if (entry.has_http_route())
      *out.add_http_routes() = entry.http_route();
    else if (entry.has_tcp_route())
      *out.add_tcp_routes() = entry.tcp_route();
    else if (entry.has_inline_certificate())
      *out.add_inline_certificates() = entry.inline_certificate();
    else if (entry.has_file_system_certificate())
      *out.add_file_certificates() = entry.file_system_certificate();
    else if (entry.has_jwt_provider())
      *config.add_jwt_providers() = entry.jwt_provider();
  }
}

EntryCondition accepted_condition(const HttpRoute& route, const chain_protocol& protocol_of) {
  return route_acceptance(route, protocol_of);
}

EntryCondition accepted_condition(const TcpRoute& route, const chain_protocol& protocol_of) {
  return route_acceptance(route, protocol_of);
}

EntryCondition missing_gateway_condition(const EntryReference& parent) {
  auto condition = make_condition("Bound", false, "GatewayNotFound", "gateway was not found");
  *condition.mutable_resource() = parent;
  return condition;
}

EntryCondition left_out_condition(const std::string& defect) {
  return make_condition("PartiallyInvalid", true, "UnsupportedValue",
                        "a part is left out: " + defect);
}

std::vector<std::string> backends_of(const HttpRoute& route) {
  std::set<std::string> names;
  for (const auto& rule : route.rules()) {
    for (const auto& service : rule.services())
      names.insert(service.name());
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> backends_of(const TcpRoute& route) {
  if (route.services().empty())
    return {};
  return {route.services(0).name()};
}

std::vector<std::string> parent_gateways(const ConfigEntry& entry) {
  std::vector<std::string> names;
  for (const auto& parent :
       entry.has_http_route() ? entry.http_route().parents() : entry.tcp_route().parents())
    names.push_back(folded(parent.name()));
  return names;
}

bool host_covers(std::string_view pattern, std::string_view host) {
  return pattern == host || (pattern.starts_with('*') && host.ends_with(pattern.substr(1)));
}

}  // namespace troupe::messages::config_entries
