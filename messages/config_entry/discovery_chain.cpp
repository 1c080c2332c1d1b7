#include "messages/config_entry/discovery_chain.hpp"

#include <cstdint>
#include <initializer_list>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

constexpr const char* default_tenancy = "default";
constexpr std::int64_t default_connect_timeout = 5'000'000'000;

// -- the name of a customization ------------------------------------------------------------
// Clients compare it with what other servers say, so it is the one that Consul makes.

std::uint64_t fnv(std::string_view bytes) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char each : bytes)
    hash = (hash * 0x100000001b3) ^ static_cast<unsigned char>(each);
  return hash;
}

std::uint64_t hash_of(std::initializer_list<std::uint64_t> numbers) {
  std::string bytes;
  for (const auto number : numbers) {
    for (int shift = 0; shift < 64; shift += 8)
      bytes += static_cast<char>(number >> shift);
  }
  return fnv(bytes);
}

struct customization {
  std::string mesh_gateway;
  std::string protocol;
  std::int64_t connect_timeout = 0;

  std::string hash() const {
    if (mesh_gateway.empty() && protocol.empty() && connect_timeout == 0)
      return {};
    const auto gateway = fnv("MeshGatewayConfig") ^ hash_of({fnv("Mode"), fnv(mesh_gateway)});
    const auto whole = fnv("") ^ hash_of({fnv("OverrideMeshGateway"), gateway}) ^
                       hash_of({fnv("OverrideProtocol"), fnv(protocol)}) ^
                       hash_of({fnv("OverrideConnectTimeout"),
                                hash_of({static_cast<std::uint64_t>(connect_timeout)})});
    return fmt::format("{:x}", whole).substr(0, 8);
  }
};

// -- targets -----------------------------------------------------------------------------

struct place {
  std::string service;
  std::string subset;
  std::string datacenter;
  std::string peer;

  std::string id() const {
    if (!peer.empty())
      return fmt::format("{}.default.default.external.{}", service, peer);
    return fmt::format("{}{}{}.default.default.{}", subset, subset.empty() ? "" : ".", service,
                       datacenter);
  }
  std::string sni(const std::string& trust_domain) const {
    return fmt::format("{}{}{}.default.{}.internal.{}", subset, subset.empty() ? "" : ".", service,
                       datacenter, trust_domain);
  }

  // Where an entry leads to from here. Another service has subsets of its own.
  template <class Entry>
  place rewritten(const Entry& to, const std::string& own_datacenter) const {
    auto next = *this;
    if (!to.service().empty() && to.service() != service) {
      next.service = to.service();
      next.subset.clear();
    }
    if (!to.service_subset().empty())
      next.subset = to.service_subset();
    if constexpr (requires { to.datacenter(); }) {
      if (!to.datacenter().empty())
        next.datacenter = to.datacenter();
      next.peer = to.peer();
    }
    if (!next.peer.empty())
      next.datacenter.clear();
    else if (next.datacenter.empty())
      next.datacenter = own_datacenter;
    return next;
  }
};

class chain_compiler {
 public:
  chain_compiler(const DiscoveryChainQuery& query, const std::string& trust_domain,
                 const find_resolver& find)
      : query_(query), trust_domain_(trust_domain), find_(find) {}

  result<DiscoveryChain> compile() {
    const auto start = resolve({query_.service(), {}, query_.datacenter(), {}});
    if (!start)
      return start.error();
    const auto& resolver = resolver_of(start->service);
    auto& node = add_node(*start, resolver);
    if (auto added = add_failover(*start, resolver, node); !added)
      return added.error();
    chain_.set_start_node("resolver:" + start->id());
    chain_.set_service_name(query_.service());
    chain_.set_namespace_(default_tenancy);
    chain_.set_partition(default_tenancy);
    chain_.set_datacenter(query_.datacenter());
    chain_.set_default_(node.resolver().default_() && start->service == query_.service());
    const auto protocol = folded(query_.overrides().override_protocol());
    chain_.set_protocol(protocol.empty() ? "tcp" : protocol);
    if (chain_.protocol() != "tcp")
      customized_.protocol = protocol;
    chain_.set_customization_hash(customized_.hash());
    return std::move(chain_);
  }

 private:
  const ServiceResolver& resolver_of(const std::string& service) {
    auto found = resolvers_.find(service);
    if (found == resolvers_.end())
      found = resolvers_.emplace(service, find_(service).value_or(ServiceResolver())).first;
    return found->second;
  }

  // Follows redirects and default subsets to where instances are.
  result<place> resolve(place at) {
    std::vector<std::string> visited;
    std::set<std::string> seen;
    for (;;) {
      const auto id = at.id();
      const bool is_circle = !seen.insert(id).second;
      visited.push_back(id);
      if (is_circle)
        return failure{errc::failed, fmt::format("detected circular resolver redirect: [{}]",
                                                 fmt::join(visited, " -> "))};
      if (!at.peer.empty())
        return at;
      const auto& resolver = resolver_of(at.service);
      if (resolver.has_redirect()) {
        auto next = at.rewritten(resolver.redirect(), query_.datacenter());
        if (next.id() != id) {
          at = std::move(next);
          continue;
        }
      }
      if (at.subset.empty() && !resolver.default_subset().empty()) {
        at.subset = resolver.default_subset();
        continue;
      }
      if (!at.subset.empty() && !resolver.subsets().contains(at.subset))
        return failure{errc::failed, fmt::format("service {} does not have a subset named {}",
                                                 go_quote(at.service), go_quote(at.subset))};
      return at;
    }
  }

  std::int64_t connect_timeout(const ServiceResolver& resolver) {
    const auto own =
        resolver.connect_timeout() > 0 ? resolver.connect_timeout() : default_connect_timeout;
    const auto wanted = query_.overrides().override_connect_timeout();
    if (wanted <= 0 || wanted == own)
      return own;
    customized_.connect_timeout = wanted;
    return wanted;
  }

  void add_target(const place& at, const ServiceResolver& resolver) {
    auto& target = (*chain_.mutable_targets())[at.id()];
    target.set_id(at.id());
    target.set_service(at.service);
    target.set_service_subset(at.subset);
    target.set_namespace_(default_tenancy);
    target.set_partition(default_tenancy);
    target.set_datacenter(at.datacenter);
    target.set_peer(at.peer);
    target.set_connect_timeout(connect_timeout(resolver));
    if (at.peer.empty()) {
      target.set_sni(at.sni(trust_domain_));
      target.set_name(target.sni());
    }
    if (const auto subset = resolver.subsets().find(at.subset); subset != resolver.subsets().end())
      *target.mutable_subset() = subset->second;
    if (const auto& mode = query_.overrides().override_mesh_gateway().mode(); !mode.empty()) {
      target.mutable_mesh_gateway()->set_mode(mode);
      customized_.mesh_gateway = mode;
    }
  }

  ChainNode& add_node(const place& at, const ServiceResolver& resolver) {
    add_target(at, resolver);
    auto& node = (*chain_.mutable_nodes())["resolver:" + at.id()];
    node.set_type("resolver");
    node.set_name(at.id());
    auto& shown = *node.mutable_resolver();
    shown.set_default_(resolver.subsets().empty() && !resolver.has_redirect() &&
                       resolver.failover().empty() && resolver.connect_timeout() == 0 &&
                       resolver.request_timeout() == 0 && !resolver.has_load_balancer());
    shown.set_connect_timeout(connect_timeout(resolver));
    shown.set_request_timeout(resolver.request_timeout());
    shown.set_target(at.id());
    if (resolver.has_load_balancer())
      *node.mutable_load_balancer() = resolver.load_balancer();
    return node;
  }

  std::vector<place> places_in(const place& from, const ServiceFailover& to) const {
    std::vector<place> all;
    for (const auto& datacenter : to.datacenters()) {
      all.push_back(from.rewritten(to, query_.datacenter()));
      all.back().datacenter = datacenter;
    }
    for (const auto& target : to.targets())
      all.push_back(from.rewritten(target, query_.datacenter()));
    if (all.empty())
      all.push_back(from.rewritten(to, query_.datacenter()));
    return all;
  }

  result<void> add_failover(const place& from, const ServiceResolver& resolver, ChainNode& node) {
    auto to = resolver.failover().find(from.subset);
    if (to == resolver.failover().end())
      to = resolver.failover().find("*");
    if (to == resolver.failover().end())
      return {};
    for (const auto& each : places_in(from, to->second)) {
      if (each.id() == from.id())
        continue;
      const auto found = resolve(each);
      if (!found)
        return found.error();
      add_target(*found, found->peer.empty() ? resolver_of(found->service) : ServiceResolver());
      node.mutable_resolver()->mutable_failover()->add_targets(found->id());
    }
    if (to->second.has_policy() && node.resolver().has_failover())
      *node.mutable_resolver()->mutable_failover()->mutable_policy() = to->second.policy();
    return {};
  }

  const DiscoveryChainQuery& query_;
  const std::string& trust_domain_;
  const find_resolver& find_;
  std::map<std::string, ServiceResolver> resolvers_;
  customization customized_;
  DiscoveryChain chain_;
};

}  // namespace

result<DiscoveryChain> compile_chain(const DiscoveryChainQuery& query,
                                     const std::string& trust_domain, const find_resolver& find) {
  return chain_compiler(query, trust_domain, find).compile();
}

}  // namespace troupe::messages::config_entries
