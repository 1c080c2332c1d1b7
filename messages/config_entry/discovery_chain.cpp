#include "messages/config_entry/discovery_chain.hpp"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "messages/config_entry/kinds/service_splitter.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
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

// -- parts of nodes ----------------------------------------------------------------------

std::string key_of(const ChainNode& node) {
  return node.type() + ":" + node.name();
}

ChainNode service_node(const char* type, const std::string& service) {
  ChainNode node;
  node.set_type(type);
  node.set_name(service + ".default.default");
  return node;
}

ServiceRoute catch_all_route(const std::string& service) {
  ServiceRoute route;
  route.mutable_match()->mutable_http()->set_path_prefix("/");
  route.mutable_destination()->set_service(service);
  route.mutable_destination()->set_namespace_(default_tenancy);
  route.mutable_destination()->set_partition(default_tenancy);
  return route;
}

HeaderModifiers merged_modifiers(HeaderModifiers base, const HeaderModifiers& overrides) {
  for (const auto& [name, value] : overrides.add())
    (*base.mutable_add())[name] = value;
  for (const auto& [name, value] : overrides.set())
    (*base.mutable_set())[name] = value;
  const std::set<std::string> removed(base.remove().begin(), base.remove().end());
  for (const auto& name : overrides.remove()) {
    if (!removed.contains(name))
      base.add_remove(name);
  }
  return base;
}

// A request passes the outer split first and a response passes it last; the later one wins.
ChainSplit flattened_split(const ServiceSplit& outer, ChainSplit inner) {
  inner.set_weight(rounded_weight(outer.weight() * inner.weight() / 100));
  auto& definition = *inner.mutable_definition();
  if (outer.has_request_headers())
    *definition.mutable_request_headers() =
        merged_modifiers(outer.request_headers(), definition.request_headers());
  if (outer.has_response_headers())
    *definition.mutable_response_headers() =
        merged_modifiers(definition.response_headers(), outer.response_headers());
  return inner;
}

bool is_hash_based(const LoadBalancer& balancer) {
  return balancer.policy() == "ring_hash" || balancer.policy() == "maglev";
}

bool is_default_resolver(const ServiceResolver& resolver) {
  return resolver.subsets().empty() && !resolver.has_redirect() && resolver.failover().empty() &&
         resolver.connect_timeout() == 0 && resolver.request_timeout() == 0 &&
         !resolver.has_load_balancer();
}

result<void> check_external(const std::string& service, const ServiceResolver& resolver) {
  for (const auto& [is_set, what] : {std::pair(resolver.has_redirect(), "redirects"),
                                     std::pair(!resolver.subsets().empty(), "subsets"),
                                     std::pair(!resolver.failover().empty(), "failover")}) {
    if (is_set)
      return failure{errc::failed, fmt::format("service {} has an external SNI set; cannot define "
                                               "{} for external services",
                                               go_quote(service), what)};
  }
  return {};
}

// -- the compiler ------------------------------------------------------------------------

// An add_*() that returns text returns the key of the node.
class chain_compiler {
 public:
  chain_compiler(const DiscoveryChainQuery& query, const std::string& trust_domain,
                 chain_redirects& redirects)
      : query_(query),
        trust_domain_(trust_domain),
        redirects_(redirects),
        entries_(redirects.entries()),
        override_protocol_(folded(query.overrides().override_protocol())) {}

  result<DiscoveryChain> compile() {
    const auto& service = query_.service();
    const auto* router = if_applicable(entries_.router(service));
    const auto start = router != nullptr ? add_router(*router) : add_destination(service, {});
    if (!start)
      return start.error();
    const auto& first = chain_.nodes().at(*start);
    if (!first.has_resolver() && !is_http_like(protocol_))
      return refusal(fmt::format(
          "uses a protocol {} that does not permit advanced routing or splitting behavior",
          go_quote(protocol_)));
    chain_.set_default_(first.resolver().default_() &&
                        chain_.targets().at(first.resolver().target()).service() == service);
    chain_.set_start_node(*start);
    chain_.set_service_name(service);
    chain_.set_namespace_(default_tenancy);
    chain_.set_partition(default_tenancy);
    chain_.set_datacenter(redirects_.datacenter());
    *chain_.mutable_service_meta() = entries_.service_defaults(service).meta();
    chain_.set_protocol(override_protocol_.empty() ? protocol_ : override_protocol_);
    if (chain_.protocol() != protocol_)
      customized_.protocol = override_protocol_;
    chain_.set_customization_hash(customized_.hash());
    return std::move(chain_);
  }

 private:
  failure refusal(const std::string& why) const {
    return {errc::failed, "discovery chain " + go_quote(query_.service()) + " " + why};
  }

  // An override to a protocol without requests drops routers and splitters.
  template <class Entry>
  const Entry* if_applicable(const Entry* entry) {
    if (entry == nullptr || override_protocol_.empty() || is_http_like(override_protocol_))
      return entry;
    customized_.protocol = override_protocol_;
    return nullptr;
  }

  result<void> record_protocol(const std::string& service) {
    const auto protocol = entries_.protocol(service);
    if (protocol_.empty())
      protocol_ = protocol;
    if (protocol_ == protocol)
      return {};
    return refusal(fmt::format("uses inconsistent protocols; service {} has {} which is not {}",
                               go_quote(service), go_quote(protocol), go_quote(protocol_)));
  }

  std::string add_node(ChainNode node) {
    auto key = key_of(node);
    (*chain_.mutable_nodes())[key] = std::move(node);
    return key;
  }

  // -- routers and splitters

  result<std::string> add_router(const ServiceRouter& router) {
    if (auto recorded = record_protocol(router.name()); !recorded)
      return recorded.error();
    auto node = service_node("router", router.name());
    path_.push_back(key_of(node));
    for (const auto& route : router.routes())
      *node.add_routes()->mutable_definition() = route;
    *node.add_routes()->mutable_definition() = catch_all_route(router.name());
    for (auto& route : *node.mutable_routes()) {
      const auto& to = route.definition().destination();
      auto next = add_destination(to.service().empty() ? query_.service() : to.service(),
                                  to.service_subset());
      if (!next)
        return next;
      route.set_next_node(*std::move(next));
    }
    return add_node(std::move(node));
  }

  // A subset bypasses the service's splitter.
  result<std::string> add_destination(const std::string& service, const std::string& subset) {
    if (!subset.empty() || if_applicable(entries_.splitter(service)) == nullptr)
      return add_resolver(service, subset);
    const auto node = flat_splitter(service);
    if (!node)
      return node.error();
    auto key = key_of(**node);
    return chain_.nodes().contains(key) ? key : add_node(**node);
  }

  // Its splits all lead to resolvers. It is no node of the chain yet: a nested one never becomes
  // one.
  result<const ChainNode*> flat_splitter(const std::string& service) {
    auto node = service_node("splitter", service);
    const auto key = key_of(node);
    if (const auto known = splitters_.find(key); known != splitters_.end())
      return &known->second;
    const bool is_loop = std::ranges::find(path_, key) != path_.end();
    path_.push_back(key);
    if (is_loop)
      return failure{errc::failed,
                     fmt::format("detected circular reference: [{}]", fmt::join(path_, " -> "))};
    if (++splitter_depth_ > splitter_depth_max) {
      limit_reached<"splitter_depth_max">();
      return refusal(fmt::format("nests more than {} splitters", splitter_depth_max));
    }
    for (const auto& split : entries_.splitter(service)->splits()) {
      if (auto added = add_split(service, split, node); !added)
        return added.error();
    }
    --splitter_depth_;
    path_.pop_back();
    return &(splitters_[key] = std::move(node));
  }

  result<void> add_split(const std::string& owner, const ServiceSplit& split, ChainNode& node) {
    const auto& service = split.service().empty() ? owner : split.service();
    if (folded(service) != folded(owner) && split.service_subset().empty() &&
        entries_.splitter(service) != nullptr)
      return add_nested_splits(split, node);
    const auto next = add_resolver(service, split.service_subset());
    if (!next)
      return next.error();
    auto& added = *node.add_splits();
    *added.mutable_definition() = split;
    added.set_weight(split.weight());
    added.set_next_node(*next);
    // A proxy hashes a request before it splits, so the first hash policy serves all splits.
    const auto& balancer = chain_.nodes().at(*next).load_balancer();
    if (!node.has_load_balancer() && is_hash_based(balancer))
      *node.mutable_load_balancer() = balancer;
    return {};
  }

  result<void> add_nested_splits(const ServiceSplit& outer, ChainNode& node) {
    const auto nested = flat_splitter(outer.service());
    if (!nested)
      return nested.error();
    for (const auto& inner : (*nested)->splits()) {
      auto& added = *node.add_splits() = flattened_split(outer, inner);
      flattened_bytes_ += added.ByteSizeLong();
      if (++flattened_splits_ > flattened_splits_max || flattened_bytes_ > flattened_bytes_max) {
        limit_reached<"flattened_splits_max">();
        return refusal(fmt::format(
            "is too large: its nested splitters expand to more than {} splits or {} MiB",
            flattened_splits_max, flattened_bytes_max >> 20));
      }
    }
    return {};
  }

  // -- resolvers and targets

  result<target_name> resolve(const target_name& from) {
    const auto found = redirects_.resolve(from);
    if (from.peer.empty()) {
      if (auto recorded = record_protocol(from.service); !recorded)
        return recorded.error();
    }
    if (found.other_protocol)
      return record_protocol(*found.other_protocol).error();
    if (found.error)
      return failure{errc::failed, *found.error};
    return found.target;
  }

  result<std::string> add_resolver(const std::string& service, const std::string& subset) {
    const auto at = resolve({service, subset, redirects_.datacenter(), {}});
    if (!at)
      return at.error();
    ChainNode node;
    node.set_type("resolver");
    node.set_name(at->id());
    if (chain_.nodes().contains(key_of(node)))
      return key_of(node);
    if (auto added = add_target(*at); !added)
      return added.error();
    const auto& resolver = entries_.resolver(at->service);
    auto& compiled = *node.mutable_resolver();
    compiled.set_default_(is_default_resolver(resolver));
    compiled.set_connect_timeout(connect_timeout(resolver));
    compiled.set_request_timeout(resolver.request_timeout());
    compiled.set_target(at->id());
    if (resolver.has_load_balancer())
      *node.mutable_load_balancer() = resolver.load_balancer();
    if (auto added = add_failover(*at, resolver, compiled); !added)
      return added.error();
    return add_node(std::move(node));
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

  result<void> add_target(const target_name& at) {
    const auto id = at.id();
    if (chain_.targets().contains(id))
      return {};
    const auto& resolver = entries_.resolver(at.service);
    const auto& defaults = entries_.service_defaults(at.service);
    auto& target = (*chain_.mutable_targets())[id];
    target.set_id(id);
    target.set_service(at.service);
    target.set_service_subset(at.subset);
    target.set_namespace_(default_tenancy);
    target.set_partition(default_tenancy);
    target.set_datacenter(at.datacenter);
    target.set_peer(at.peer);
    target.set_connect_timeout(connect_timeout(resolver));
    if (const auto subset = resolver.subsets().find(at.subset); subset != resolver.subsets().end())
      *target.mutable_subset() = subset->second;
    if (at.peer.empty()) {
      target.set_name(at.sni(trust_domain_));
      target.set_external(!defaults.external_sni().empty());
      target.set_sni(target.external() ? defaults.external_sni() : target.name());
    }
    if (target.external())
      return check_external(at.service, resolver);
    set_dialing(target, defaults);
    const auto& own = resolver.prioritize_by_locality();
    const auto& priority =
        own.mode().empty() ? entries_.proxy_defaults().prioritize_by_locality() : own;
    if (!priority.mode().empty())
      *target.mutable_prioritize_by_locality() = priority;
    return {};
  }

  void set_dialing(ChainTarget& target, const ServiceDefaults& defaults) {
    const auto& global = entries_.proxy_defaults();
    if (defaults.transparent_proxy().dialed_directly() ||
        global.transparent_proxy().dialed_directly())
      target.mutable_transparent_proxy()->set_dialed_directly(true);
    auto mode = defaults.mesh_gateway().mode();
    if (mode.empty())
      mode = global.mesh_gateway().mode();
    const auto& wanted = query_.overrides().override_mesh_gateway().mode();
    if (!wanted.empty() && wanted != mode)
      mode = customized_.mesh_gateway = wanted;
    if (!mode.empty())
      target.mutable_mesh_gateway()->set_mode(mode);
  }

  std::vector<target_name> failover_names(const target_name& from,
                                          const ServiceFailover& to) const {
    const auto& own_datacenter = redirects_.datacenter();
    std::vector<target_name> all;
    for (const auto& datacenter : to.datacenters()) {
      all.push_back(from.rewritten(to, own_datacenter));
      all.back().datacenter = datacenter;
      all.back().peer.clear();
    }
    for (const auto& target : to.targets())
      all.push_back(from.rewritten(target, own_datacenter));
    if (all.empty())
      all.push_back(from.rewritten(to, own_datacenter));
    return all;
  }

  result<void> add_failover(const target_name& from, const ServiceResolver& resolver,
                            ChainResolver& compiled) {
    auto to = resolver.failover().find(from.subset);
    if (to == resolver.failover().end())
      to = resolver.failover().find("*");
    if (to == resolver.failover().end())
      return {};
    for (const auto& each : failover_names(from, to->second)) {
      if (each.id() == from.id())
        continue;
      const auto found = resolve(each);
      if (!found)
        return found.error();
      if (auto added = add_target(*found); !added)
        return added;
      compiled.mutable_failover()->add_targets(found->id());
    }
    if (to->second.has_policy() && compiled.has_failover())
      *compiled.mutable_failover()->mutable_policy() = to->second.policy();
    return {};
  }

  const DiscoveryChainQuery& query_;
  const std::string& trust_domain_;
  chain_redirects& redirects_;
  chain_entries& entries_;
  std::string override_protocol_;
  std::string protocol_;                        // of the first service that was reached
  std::map<std::string, ChainNode> splitters_;  // flattened, by key
  std::vector<std::string> path_;               // keys of the nodes that are being built
  std::size_t splitter_depth_ = 0;
  std::size_t flattened_splits_ = 0;
  std::size_t flattened_bytes_ = 0;
  customization customized_;
  DiscoveryChain chain_;
};

}  // namespace

result<DiscoveryChain> compile_chain(const DiscoveryChainQuery& query,
                                     const std::string& trust_domain, const find_entry& find) {
  chain_entries entries(find);
  chain_redirects redirects(entries, query.datacenter());
  return compile_chain(query, trust_domain, redirects);
}

result<DiscoveryChain> compile_chain(const DiscoveryChainQuery& query,
                                     const std::string& trust_domain, chain_redirects& redirects) {
  return chain_compiler(query, trust_domain, redirects).compile();
}

}  // namespace troupe::messages::config_entries
