#include "actors/mesh/proxy_config/config_builder.hpp"

#include <map>
#include <optional>

#include "actors/mesh/proxy_config/api_gateway_builder.hpp"
#include "actors/mesh/proxy_config/connect_timeout.hpp"
#include "actors/mesh/proxy_config/gateway_builders.hpp"
#include "actors/mesh/proxy_config/jwt_inputs.hpp"
#include "actors/mesh/proxy_config/mesh_gateway_builder.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "actors/mesh/proxy_config/transparent_builder.hpp"
#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "messages/extensions/authz_rules.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/mesh/dialed_peers.hpp"

namespace troupe::actors::proxy_config {

namespace {

void add_authority(watch_source& watches, missing_input& missing, m::ProxyConfig& config) {
  m::ConfigEntriesQuery mesh_query;
  mesh_query.set_kind("mesh");
  if (const auto* roots =
          missing.require(watches.get<m::CaRoots>(m::CaRootsQuery()), "the CA roots")) {
    config.set_trust_domain(roots->trust_domain());
    for (const auto& root : roots->roots())
      config.add_roots(root.root_cert());
  }
  const auto* mesh =
      missing.require(watches.get<m::ConfigEntries>(mesh_query), "the mesh config entry");
  if (mesh != nullptr && !mesh->entries().empty())
    *config.mutable_mesh() = mesh->entries(0).mesh();
}

// False: an input is missing or malformed.
bool add_identity(const std::string& service, watch_source& watches, missing_input& missing,
                  m::ProxyConfig& config) {
  m::LeafQuery leaf_query;
  leaf_query.set_service(service);
  m::IntentionMatchQuery match_query;
  match_query.add_names(service);
  const auto* leaf =
      missing.require(watches.get<m::LeafCertificate>(leaf_query), "the leaf certificate");
  if (leaf != nullptr)
    *config.mutable_leaf() = *leaf;
  const auto rules = watches.get<m::IntentionMatches>(match_query);
  // Without a configuration, a running Envoy would keep its older rules.
  if (is_unenforceable(rules.failure())) {
    config.set_default_allow(false);
    config.add_warnings("all callers are denied: " + rules.failure()->detail);
    return leaf != nullptr;
  }
  const auto* matches = missing.require(rules, "the intentions");
  if (leaf == nullptr || matches == nullptr || matches->matches_size() != 1)
    return false;
  *config.mutable_intentions() = matches->matches(0).intentions();
  return true;
}

std::optional<m::failure> add_security(const std::string& service, watch_source& watches,
                                       m::ProxyConfig& config) {
  missing_input missing;
  add_authority(watches, missing, config);
  // A mesh gateway does not terminate TLS, so it gets no key.
  const bool has_identity =
      config.service().kind() == "mesh-gateway" || add_identity(service, watches, missing, config);
  if (missing.why())
    return missing.why();
  if (config.roots().empty())
    return m::failure{m::errc::unavailable, "waiting for the CA to be initialized"};
  if (!has_identity)
    return m::failure{m::errc::unavailable, "the servers sent no list of intentions"};
  return std::nullopt;
}

// Connections outlast their route, so the proxy must still hear of the end of their peering.
void add_former_peers(const m::ProxyConfig& previous, watch_source& watches,
                      m::ProxyConfig& config) {
  const auto current = m::dialed_peers(config);
  for (const auto& [name, trust_domain] : m::dialed_peers(previous)) {
    if (current.contains({name, trust_domain}))
      continue;
    m::PeerTrustQuery query;
    query.set_peer(name);
    missing_input missing;
    const auto* found = missing.require(watches.get<m::PeerTrustBundles>(query), "a peer's roots");
    if (missing.has_unknown() ||
        (found != nullptr && !found->bundles().empty() && !found->is_ambiguous() &&
         found->bundles(0).trust_domain() == trust_domain)) {
      auto& kept = *config.add_former_peers();
      kept.set_peer(name);
      kept.set_trust_domain(trust_domain);
    }
  }
}

std::optional<m::failure> add_sidecar_inputs(const agent_facts& agent,
                                             const m::ProxyConfig* previous, watch_source& watches,
                                             m::ProxyConfig& config) {
  missing_input missing;
  if (const auto* peers =
          missing.unless_absent(watch_consumers(identity_of(config.service()), watches),
                                "the peers that it is exported to"))
    *config.mutable_peers() = peers->bundles();
  upstream_list upstreams(agent, previous, watches, config);
  for (const auto& definition : config.service().proxy().upstreams()) {
    // The others are settings for the upstreams that intentions imply.
    if (!definition.centrally_configured() && definition.destination_name() != "*")
      upstreams.add(definition);
  }
  const bool is_transparent = config.service().kind() == "connect-proxy" &&
                              config.service().proxy().mode() == "transparent";
  const bool has_list =
      !is_transparent || add_transparent_upstreams(agent, upstreams, watches, config);
  if (!has_list && !is_starting(previous))
    return m::failure{m::errc::unavailable, "waiting for the upstreams that intentions imply"};
  if (is_starting(previous) && (config.partial() || !upstreams.is_complete()))
    config.set_awaited("the instances of its upstreams");
  if (previous != nullptr)
    add_former_peers(*previous, watches, config);
  return missing.why();
}

// Fails only for the first configuration, so that it never delays a deny.
std::optional<m::failure> add_gateway_upstreams(const m::ProxyConfig* previous,
                                                watch_source& watches, m::ProxyConfig& config) {
  if (!config.service().kind().ends_with("-gateway"))
    return std::nullopt;
  missing_input missing;
  const auto* found = missing.unless_absent(
      watch_entry("service-defaults", config.service().service(), watches), "its service-defaults");
  auto& own = *config.mutable_gateway_upstreams();
  if (found != nullptr && !found->entries().empty())
    own = found->entries(0).service_defaults().upstream_config();
  if (previous == nullptr)
    return missing.why();
  if (missing.has_unknown())
    own = previous->gateway_upstreams();
  return std::nullopt;
}

// Why the first configuration is incomplete, or a gateway's entry unknown.
std::optional<m::failure> add_for_kind(const agent_facts& agent, const m::ProxyConfig* previous,
                                       watch_source& watches, m::ProxyConfig& config) {
  if (config.service().kind() == "ingress-gateway")
    return add_ingress_inputs(agent, previous, watches, config);
  if (config.service().kind() == "terminating-gateway")
    return add_terminating_inputs(previous, watches, config);
  if (config.service().kind() == "api-gateway")
    return add_api_gateway_inputs(agent, previous, watches, config);
  if (config.service().kind() == "mesh-gateway")
    return add_mesh_gateway_inputs(agent, previous, watches, config);
  return add_sidecar_inputs(agent, previous, watches, config);
}

// The services that ext-authz calls are upstreams without a listener, unless they are listed
// anyway.
void add_authz_services(const agent_facts& agent, const m::ProxyConfig* previous,
                        watch_source& watches, m::ProxyConfig& config) {
  std::map<const m::ProxyUpstream*, std::int64_t> timeouts;  // of the checks; 0: the default
  for (const auto& written : config.service().proxy().envoy_extensions()) {
    const auto wanted = m::extensions::read_extension(written);
    const auto& service = m::extensions::authz_target(wanted.authz).service().name();
    if (service.empty() || !wanted.defect.empty() || !wanted.is_for(config.service().kind()))
      continue;
    const auto timeout = m::extensions::authz_target(wanted.authz).timeout();
    if (const auto* listed = m::extensions::authz_upstream(config, service)) {
      timeouts[listed] = timeout;
      continue;
    }
    m::Upstream definition;
    definition.set_destination_name(service);
    definition.set_centrally_configured(true);
    upstream_list upstreams(agent, previous, watches, config);
    timeouts[&upstreams.add(definition)] = timeout;
    if (is_starting(previous) && !upstreams.is_complete())
      config.set_awaited("the instances of its authorization service");
  }
  for (auto& upstream : *config.mutable_upstreams()) {
    const auto called = timeouts.find(&upstream);
    for (auto& [id, target] : *upstream.mutable_targets()) {
      target.set_authorizes(called != timeouts.end());
      if (target.authorizes())
        shorten_connect_timeout(
            std::max(std::chrono::nanoseconds(called->second / 3), authz_connect_timeout_min),
            agent.datacenter, target);
    }
  }
}

}  // namespace

const std::string& identity_of(const m::NodeService& proxy) {
  return proxy.kind() == "connect-proxy" ? proxy.proxy().destination_service_name()
                                         : proxy.service();
}

m::result<m::ProxyConfig> build_config(const m::NodeService& proxy, const agent_facts& agent,
                                       const m::ProxyConfig* previous, watch_source& watches) {
  m::ProxyConfig config;
  *config.mutable_service() = proxy;
  config.set_datacenter(agent.datacenter);
  config.set_default_allow(agent.default_allow);
  if (!proxy.proxy().expose().paths().empty())
    config.set_agent_address(agent.address);
  const auto missing = add_security(identity_of(proxy), watches, config);
  if (missing && missing->code == m::errc::forbidden)
    return *missing;
  // Also while something is missing, so that all lookups run at the same time.
  const auto without_limits = add_gateway_upstreams(previous, watches, config);
  const auto incomplete = add_for_kind(agent, previous, watches, config);
  add_authz_services(agent, previous, watches, config);
  if (missing)
    return *missing;
  if (incomplete)
    return *incomplete;
  if (without_limits)
    return *without_limits;
  if (!add_jwt_providers(watches, config) && is_starting(previous))
    return m::failure{m::errc::unavailable, "waiting for its JWT providers"};
  return config;
}

}  // namespace troupe::actors::proxy_config
