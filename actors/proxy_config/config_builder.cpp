#include "actors/proxy_config/config_builder.hpp"

#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "actors/proxy_config/jwt_inputs.hpp"
#include "actors/proxy_config/upstream_builder.hpp"
#include "messages/failure_text.hpp"

namespace troupe::actors::proxy_config {

namespace {

// Why a configuration cannot be built yet. A denial outranks an error, and that a mere wait.
class missing_input {
 public:
  template <class Response>
  const Response* require(watched<Response> input, std::string_view what) {
    if (input.response != nullptr)
      return input.response;
    const auto waiting = "waiting for " + std::string(what);
    if (input.failure == nullptr)
      note(1, {m::errc::unavailable, waiting});
    else if (input.failure->code == m::errc::forbidden)
      note(3, *input.failure);
    else
      note(2, {m::errc::unavailable, waiting + ": " + m::text_of(*input.failure)});
    return nullptr;
  }
  const std::optional<m::failure>& why() const { return why_; }

 private:
  void note(int rank, m::failure why) {
    if (rank <= rank_)
      return;
    rank_ = rank;
    why_ = std::move(why);
  }

  int rank_ = 0;
  std::optional<m::failure> why_;
};

std::optional<m::failure> add_security(const std::string& service, watch_source& watches,
                                       m::ProxyConfig& config) {
  m::LeafQuery leaf_query;
  leaf_query.set_service(service);
  m::IntentionMatchQuery match_query;
  match_query.add_names(service);
  m::ConfigEntriesQuery mesh_query;
  mesh_query.set_kind("mesh");

  missing_input missing;
  const auto* roots = missing.require(watches.get<m::CaRoots>(m::CaRootsQuery()), "the CA roots");
  const auto* leaf =
      missing.require(watches.get<m::LeafCertificate>(leaf_query), "the leaf certificate");
  const auto* matches =
      missing.require(watches.get<m::IntentionMatches>(match_query), "the intentions");
  const auto* mesh =
      missing.require(watches.get<m::ConfigEntries>(mesh_query), "the mesh config entry");
  if (missing.why())
    return missing.why();
  if (roots->roots().empty())
    return m::failure{m::errc::unavailable, "waiting for the CA to be initialized"};
  if (matches->matches_size() != 1)
    return m::failure{m::errc::unavailable, "the servers sent no list of intentions"};

  config.set_trust_domain(roots->trust_domain());
  for (const auto& root : roots->roots())
    config.add_roots(root.root_cert());
  *config.mutable_leaf() = *leaf;
  *config.mutable_intentions() = matches->matches(0).intentions();
  if (!mesh->entries().empty())
    *config.mutable_mesh() = mesh->entries(0).mesh();
  return std::nullopt;
}

// False: an upstream of the first configuration is still being looked up.
bool add_upstreams(const agent_facts& agent, const m::ProxyConfig* previous, watch_source& watches,
                   m::ProxyConfig& config) {
  std::unordered_map<std::string_view, const m::ProxyUpstream*> before;
  if (previous != nullptr) {
    for (const auto& upstream : previous->upstreams())
      before.emplace(upstream.name(), &upstream);
  }
  bool is_complete = true;
  for (const auto& definition : config.service().proxy().upstreams()) {
    // Settings for transparent proxying, with nothing to listen on.
    if (definition.centrally_configured() || definition.destination_name() == "*")
      continue;
    auto& upstream = *config.add_upstreams();
    if (build_upstream(definition, {agent.datacenter, agent.node, config.trust_domain()}, watches,
                       upstream))
      continue;
    is_complete = false;
    if (const auto kept = before.find(upstream.name()); kept != before.end()) {
      upstream = *kept->second;
      *upstream.mutable_definition() = definition;
    }
  }
  return is_complete || previous != nullptr;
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
  const auto missing = add_security(identity_of(proxy), watches, config);
  if (missing && missing->code == m::errc::forbidden)
    return *missing;
  // Also while something is missing, so that all lookups run at the same time.
  const bool has_upstreams = add_upstreams(agent, previous, watches, config);
  if (missing)
    return *missing;
  if (!has_upstreams)
    return m::failure{m::errc::unavailable, "waiting for the instances of its upstreams"};
  if (!add_jwt_providers(watches, config) && previous == nullptr)
    return m::failure{m::errc::unavailable, "waiting for its JWT providers"};
  return config;
}

}  // namespace troupe::actors::proxy_config
