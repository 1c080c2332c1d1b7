#include "gateway/xds/resources/authorization.hpp"

#include <algorithm>
#include <utility>

#include "actors/system/http_text.hpp"
#include "gateway/xds/resources/filter_list.hpp"
#include "gateway/xds/resources/handshake_rules.hpp"
#include "gateway/xds/resources/intention_rbac.hpp"
#include "gateway/xds/resources/jwt_challenge.hpp"
#include "gateway/xds/resources/jwt_filter.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/http_rbac.pb.h"
#include "messages/envoy/network_rbac.pb.h"

namespace troupe::gateway::xds {

namespace {

namespace http_rbac_v3 = envoy::extensions::filters::http::rbac::v3;

constexpr const char* route_token_filter = "jwt.rbac";

template <class Filter>
void prepend_discovered_filter(const std::string& name, const google::protobuf::Message& settings,
                               google::protobuf::RepeatedPtrField<Filter>& filters,
                               resource_set& out) {
  *insert_filter(name, 0, filters).mutable_config_discovery() =
      discover_filter(name, settings, out);
}

void warn_of_intentions(const m::ProxyConfig& config, protected_service service, rbac_scope scope,
                        resource_set& out) {
  const auto& settings = config.service().proxy().config().fields();
  if (const auto audit = settings.find("audit_connections");
      audit != settings.end() &&
      (audit->second.bool_value() || audit->second.string_value() == "true"))
    out.warn("audit_connections has no effect: Envoy does not report its callers to the agent");
  for (const auto& intention : service.intentions) {
    const auto& permissions = intention.permissions();
    if (scope == rbac_scope::connections && (intention.has_jwt() || !permissions.empty()))
      out.warn("the intentions to " + service.name +
               " with Permissions or JWT deny all connections: its protocol is not HTTP");
    if (std::ranges::any_of(permissions, [](const auto& permission) {
          return permission.has_jwt() && permission.action() != "allow";
        }))
      out.warn("a deny permission for " + service.name +
               " has a JWT requirement: it denies with and without the token");
  }
}

}  // namespace

m::result<void> authorize_connections(const m::ProxyConfig& config, protected_service service,
                                      listener_v3::FilterChain& chain, resource_set& out) {
  warn_of_intentions(config, service, rbac_scope::connections, out);
  envoy::extensions::filters::network::rbac::v3::RBAC filter;
  filter.set_stat_prefix("connect_authz");
  const auto name = "intentions.connections." + actors::percent_encoded(service.name);
  *filter.mutable_rules() =
      intention_rbac(config, service, rbac_scope::connections, &out.admitted()[name]);
  prepend_discovered_filter(name, filter, *chain.mutable_filters(), out);
  // After a change of the protocol, the draining HTTP connections still subscribe to their filters.
  http_manager draining;
  if (auto added = authorize_requests(config, service, draining, out); !added)
    return added;
  return authorize_handshakes(config, service, chain, out);
}

m::result<void> authorize_requests(const m::ProxyConfig& config, protected_service service,
                                   http_manager& manager, resource_set& out) {
  warn_of_intentions(config, service, rbac_scope::requests, out);
  const auto name = actors::percent_encoded(service.name);
  auto& filters = *manager.mutable_http_filters();
  const auto rules = "intentions.requests." + name;
  http_rbac_v3::RBAC filter;
  *filter.mutable_rules() =
      intention_rbac(config, service, rbac_scope::requests, &out.admitted()[rules]);
  prepend_discovered_filter(rules, filter, filters, out);
  m::config_entries::provider_names providers;
  m::config_entries::add_provider_names(service.intentions, providers);
  if (!providers.empty())
    add_jwt_challenge(config, service, manager, out);
  // Also without providers, so that the first JWT requirement applies to open connections.
  prepend_discovered_filter("intentions.tokens." + name, jwt_filter(config, providers, out),
                            filters, out);
  return {};
}

m::result<void> add_jwt_filters(const m::ProxyConfig& config, const m::JwtRequirement& wanted,
                                http_manager& manager, resource_set& out) {
  auto& filters = *manager.mutable_http_filters();
  // Without rules it allows everything; a route brings its own.
  pack(http_rbac_v3::RBAC(), *insert_filter(route_token_filter, 0, filters).mutable_typed_config());
  m::config_entries::provider_names providers;
  m::config_entries::add_provider_names(wanted, providers);
  if (!providers.empty())
    add_route_challenge(manager);
  const auto verifier = jwt_filter(config, providers, out);
  prepend_discovered_filter("jwt.tokens." + manager.rds().route_config_name(), verifier, filters,
                            out);
  // After a rollback the resource is missing, and with no provider nothing depends on it.
  if (providers.empty())
    pack(verifier, *filters[0].mutable_config_discovery()->mutable_default_config());
  // For a listener from an agent before 0.12, while it drains.
  std::string old_name = "jwt.tokens";
  for (const auto& provider : providers)
    old_name += "/" + actors::percent_encoded(provider);
  discover_filter(old_name, verifier, out);
  return {};
}

void require_jwt(const m::ProxyConfig& /*config*/, const m::JwtRequirement& wanted,
                 envoy::config::route::v3::Route& route) {
  if (wanted.providers().empty())
    return;
  auto& packed = (*route.mutable_typed_per_filter_config())[route_token_filter];
  http_rbac_v3::RBACPerRoute settings;
  const bool has_earlier = packed.UnpackTo(&settings);
  auto& policy = (*settings.mutable_rbac()->mutable_rules()->mutable_policies())["jwt"];
  if (!has_earlier) {
    policy.add_principals()->set_any(true);
    policy.add_permissions()->set_any(true);
  }
  *policy.mutable_permissions(0) = both_rules(policy.permissions(0), token_rule(wanted));
  pack(settings, packed);
  challenge_without_jwt(wanted, route);
}

}  // namespace troupe::gateway::xds
