#include "actors/mesh/proxy_config/transparent_builder.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include <fmt/core.h>

#include "actors/authorization/spiffe_id.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::proxy_config {

namespace {

// A service of this datacenter, or an imported one.
bool has_virtual_address(const m::Upstream& upstream, const std::string& datacenter) {
  return upstream.destination_type() != "prepared_query" &&
         (upstream.datacenter().empty() || upstream.datacenter() == datacenter);
}

// The folded name and peer, by which an upstream matches an implied one.
using service_key = std::pair<std::string, std::string>;

service_key key_of(const m::Upstream& upstream) {
  return {m::folded(upstream.destination_name()), m::folded(upstream.destination_peer())};
}

service_key key_of(const m::ImpliedUpstream& implied) {
  return {m::folded(implied.name()), implied.peer()};
}

// With the settings that service-defaults has for it, or else for all upstreams.
m::Upstream implied_definition(const m::ProxyConfig& config, const std::string& name,
                               const std::string& peer = {}) {
  m::Upstream definition;
  for (const auto& each : config.service().proxy().upstreams()) {
    if (each.destination_name() == "*")
      definition = each;
    if (each.centrally_configured() && m::folded(each.destination_peer()) == peer &&
        m::folded(each.destination_name()) == m::folded(name)) {
      definition = each;
      break;
    }
  }
  m::Upstream implied;
  implied.set_destination_name(name);
  implied.set_destination_peer(peer);
  implied.set_centrally_configured(true);
  *implied.mutable_config() = definition.config();
  if (!peer.empty())
    implied.mutable_config()->mutable_fields()->erase("protocol");  // the peer names it
  *implied.mutable_mesh_gateway() = definition.mesh_gateway();
  return implied;
}

class transparent_inputs {
 public:
  transparent_inputs(watch_source& watches, m::ProxyConfig& config)
      : watches_(watches), config_(config) {}

  void add_destination(const m::ImpliedUpstream& implied) {
    auto& upstream = *config_.add_upstreams();
    upstream.set_name("destination:" + implied.name());
    *upstream.mutable_definition() = implied_definition(config_, implied.name());
    *upstream.mutable_destination() = implied.destination();
    upstream.set_protocol(implied.protocol());
    auto& target = (*upstream.mutable_targets())[upstream.name()];
    target.set_service(implied.name());
    target.set_datacenter(config_.datacenter());
    target.set_spiffe_id(
        format_service_spiffe_id(config_.trust_domain(), config_.datacenter(), implied.name()));
    target.set_connect_timeout(5'000'000'000);
    const auto* health = require_for(target, local_instances(implied.name()), "its gateways");
    if (health == nullptr) {
      is_complete_ = is_complete_ && !target.unknown();
      return;
    }
    google::protobuf::RepeatedPtrField<m::CheckServiceNode> gateways;
    for (const auto& instance : health->instances()) {
      if (instance.service().kind() == "terminating-gateway")
        *gateways.Add() = instance;
    }
    add_endpoints(gateways, false, false, target);
    if (gateways.empty())
      target.set_problem("the token sees no terminating gateway for it");
  }

  // The servers' addresses come first, so that no registration can take them from a service.
  void add_virtual_addresses(const m::ImpliedUpstreams& implied) {
    std::map<service_key, m::ProxyUpstream*> local;
    for (auto& upstream : *config_.mutable_upstreams()) {
      upstream.clear_virtual_addresses();
      if (!upstream.has_destination() &&
          has_virtual_address(upstream.definition(), config_.datacenter()))
        local.emplace(key_of(upstream.definition()), &upstream);
    }
    for (const auto& each : implied.upstreams()) {
      const auto upstream = local.find(key_of(each));
      for (const auto& address : each.virtual_addresses()) {
        if (upstream != local.end())
          claim(address, *upstream->second);
      }
    }
    for (const auto& [key, upstream] : local) {
      if (!key.second.empty())
        continue;  // a peer cannot claim an address
      for (const auto& address : tagged_addresses_of(upstream->definition().destination_name()))
        claim(address, *upstream);
    }
  }

  // Addresses are reused, so the latest registration has one.
  void add_direct_addresses() {
    for (auto& upstream : *config_.mutable_upstreams()) {
      for (const auto& [id, target] : upstream.chain().targets()) {
        auto& resolved = (*upstream.mutable_targets())[id];
        resolved.clear_dialed_directly();
        if (resolved.unknown() && target.datacenter() == config_.datacenter())
          is_complete_ = false;
        if (resolved.problem().empty() && !target.external() && resolved.mesh_gateway().empty())
          note_direct_instances(target, upstream.name() + "/" + id, resolved);
      }
    }
    for (auto& [address, owner] : direct_) {
      if (!owners_.contains(address))
        *owner.target->add_dialed_directly() = std::move(owner.endpoint);
    }
  }

  bool is_complete() const { return is_complete_ && !missing_.has_unknown(); }

 private:
  struct direct_instance {
    std::pair<std::uint64_t, std::string> rank;
    m::ProxyTarget* target = nullptr;
    m::ProxyEndpoint endpoint;
  };

  watched<m::ServiceHealth> local_instances(const std::string& service) {
    m::ChainTarget target;
    target.set_service(service);
    target.set_datacenter(config_.datacenter());
    return mesh_instances(target, watches_);
  }

  std::set<std::string> tagged_addresses_of(const std::string& service) {
    const auto linked = "consul-virtual:" + m::folded(service);
    std::set<std::string> addresses;
    const auto* health = missing_.unless_absent(local_instances(service), service);
    if (health == nullptr)
      return addresses;
    for (const auto& instance : health->instances()) {
      const bool is_gateway = instance.service().kind() == "terminating-gateway";
      for (const auto& [tag, tagged] : instance.service().tagged_addresses()) {
        const bool is_own =
            tag == "virtual" && !m::is_assigned_range(m::ip_address_bytes(tagged.address()));
        if (is_gateway ? m::folded(tag) == linked : is_own || tag == "consul-virtual")
          addresses.insert(tagged.address());
      }
    }
    return addresses;
  }

  void claim(const std::string& address, m::ProxyUpstream& upstream) {
    const auto bytes = m::ip_address_bytes(address);
    if (bytes.empty())
      return;
    const auto [owner, is_new] = owners_.try_emplace(bytes, upstream.name());
    if (is_new)
      upstream.add_virtual_addresses(address);
    else if (owner->second != upstream.name())
      config_.add_warnings(fmt::format("upstream {}: its virtual address {} belongs to {}",
                                       m::go_quote(upstream.name()), address,
                                       m::go_quote(owner->second)));
  }

  void note_direct_instances(const m::ChainTarget& target, const std::string& id,
                             m::ProxyTarget& resolved) {
    const auto* health = missing_.unless_absent(mesh_instances(target, watches_), id);
    if (health == nullptr)
      return;
    for (const auto& instance : health->instances()) {
      const auto& service = instance.service();
      if (service.kind() == "terminating-gateway" ||
          !(target.transparent_proxy().dialed_directly() ||
            service.proxy().transparent_proxy().dialed_directly()))
        continue;
      direct_instance found{
          {service.modify_index(), id},
          &resolved,
          endpoint_of(instance, target.datacenter() != config_.datacenter(), false)};
      const auto bytes = m::ip_address_bytes(found.endpoint.address());
      if (bytes.empty() || m::is_assigned_range(bytes))
        continue;
      if (auto& owner = direct_[bytes]; owner.rank < found.rank)
        owner = std::move(found);
    }
  }

  watch_source& watches_;
  m::ProxyConfig& config_;
  std::map<std::string, std::string> owners_;  // upstream names by the bytes of an address
  std::map<std::string, direct_instance> direct_;
  missing_input missing_;
  bool is_complete_ = true;
};

}  // namespace

bool add_transparent_upstreams(const agent_facts& agent, upstream_list& upstreams,
                               watch_source& watches, m::ProxyConfig& config) {
  m::ImpliedUpstreamsQuery query;
  query.mutable_options()->set_consistency(m::STALE);
  query.set_service(identity_of(config.service()));
  query.set_default_allow(agent.default_allow);
  const auto input = watches.get<m::ImpliedUpstreams>(std::move(query));
  missing_input missing;
  const auto* found = missing.unless_absent(input, "its implied upstreams");
  if (const auto* failure = input.failure())
    config.add_warnings(
        "only explicit upstreams are served: " +
        (failure->code == m::errc::unknown_request && failure->reason == m::error_reason::none
             ? "servers up to 0.10.0 cannot derive upstreams from intentions"
             : m::text_of(*failure)));
  const auto& implied = found == nullptr ? m::ImpliedUpstreams::default_instance() : *found;

  std::set<service_key> registered;
  for (const auto& upstream : config.upstreams()) {
    if (has_virtual_address(upstream.definition(), agent.datacenter))
      registered.insert(key_of(upstream.definition()));
  }
  transparent_inputs inputs(watches, config);
  for (const auto& each : implied.upstreams()) {
    if (each.has_destination())
      inputs.add_destination(each);
    else if (!registered.contains(key_of(each)))
      upstreams.add(implied_definition(config, each.name(), each.peer()));
  }
  inputs.add_virtual_addresses(implied);
  inputs.add_direct_addresses();
  config.set_partial(missing.has_unknown() || !inputs.is_complete());
  return !missing.has_unknown();
}

}  // namespace troupe::actors::proxy_config
