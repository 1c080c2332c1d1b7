// One service's upstreams and downstreams, as Consul's UI asks for them.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "actors/mesh/topology/declared_links.hpp"
#include "actors/mesh/topology/intention_index.hpp"
#include "actors/mesh/topology/queries.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/read_service_config.hpp"
#include "storage/config_entry/topics.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::topology {

namespace {

constexpr const char* from_registration = "proxy-registration";

m::NeighborIntention summary_of(const m::intentions::decision& decided, bool default_allow) {
  using m::intentions::any_service;
  m::NeighborIntention summary;
  summary.set_allowed(decided.is_allowed);
  summary.set_default_allow(default_allow);
  if (const auto* rule = decided.rule) {
    summary.set_has_permissions(decided.needs_l7 && rule->action() != "deny");
    summary.set_has_exact(rule->source_name() != any_service &&
                          rule->destination_name() != any_service);
    if (const auto source = rule->meta().find("external-source"); source != rule->meta().end())
      summary.set_external_source(source->second);
  }
  return summary;
}

// Of a neighbor that only intentions make one. Null: they do not.
const char* implied_source(const m::NeighborIntention& summary) {
  if (!summary.allowed() && !summary.has_permissions())
    return nullptr;
  if (summary.has_exact())
    return "specific-intention";
  return summary.default_allow() ? "default-allow" : "wildcard-intention";
}

void copy_overview(const m::ServiceOverview& from, m::ServiceNeighbor& to) {
  to.set_kind(from.kind());
  to.set_name(from.name());
  to.set_datacenter(from.datacenter());
  *to.mutable_tags() = from.tags();
  *to.mutable_nodes() = from.nodes();
  *to.mutable_external_sources() = from.external_sources();
  to.set_instance_count(from.instance_count());
  to.set_checks_passing(from.checks_passing());
  to.set_checks_warning(from.checks_warning());
  to.set_checks_critical(from.checks_critical());
  to.set_transparent_proxy(from.transparent_proxy());
  to.set_connect_native(from.connect_native());
}

// tcp if its listeners differ.
std::string ingress_protocol(const storage::read_transaction& txn, const std::string& gateway) {
  m::GatewayServices linked;
  storage::read_gateway_services(txn, gateway, linked);
  std::set<std::string> protocols;
  for (const auto& each : linked.services())
    protocols.insert(each.protocol());
  if (protocols.size() > 1)
    return "tcp";
  return protocols.empty() ? "" : *protocols.begin();
}

class neighbor_finder {
 public:
  neighbor_finder(const storage::read_transaction& txn, const m::ServiceTopologyQuery& request,
                  reads::acl_view& view)
      : txn_(txn),
        request_(request),
        view_(view),
        own_key_(m::folded(request.service())),
        links_(read_declared_links(txn, request.viewpoint().datacenter(), view)),

        targets_(txn, request.viewpoint().datacenter()) {}

  // The services that find() needs, with their proxies. Unset: any may be a neighbor.
  std::optional<std::set<std::string>> candidates() {
    const auto& own = links_.members[own_key_];
    if (own.is_transparent || own.is_native)
      return std::nullopt;
    std::set<std::string> names;
    for (const auto& each : own.upstreams)
      names.insert(m::folded(each.name));
    auto proxies = own.proxy_names;
    for (const auto& [key, other] : links_.members) {
      if (names.contains(key) || other.is_transparent || other.is_native ||
          std::ranges::any_of(other.upstreams,
                              [this](const auto& each) { return leads_here(each); })) {
        names.insert(key);
        proxies.insert(other.proxy_names.begin(), other.proxy_names.end());
      }
    }
    names.merge(proxies);
    return names;
  }

  void find(const m::ServicesOverview& services, m::ServiceTopology& out) {
    const auto& own = links_.members[own_key_];
    std::map<std::string, std::string> unregistered;  // declared upstreams, by folded name
    for (const auto& each : own.upstreams) {
      if (each.peer.empty() && !each.is_query && own.gateway_kind != "terminating-gateway")
        unregistered.emplace(m::folded(each.name), each.name);
    }
    for (const auto& row : services.services()) {
      const auto key = m::folded(row.name());
      if (key == own_key_)
        out.set_transparent_proxy(row.transparent_proxy());
      if (row.instance_count() == 0 || row.kind() == "connect-proxy" || !txn_.spend(1))
        continue;
      const bool is_implied = (own.is_transparent || own.is_native) && row.kind().empty() &&
                              key != own_key_ && key != "consul";
      if (const bool is_declared = unregistered.erase(key) > 0; is_declared || is_implied)
        add(row, decide(request_.service(), row.name()), is_declared, *out.mutable_upstreams());
      add_downstream(row, key, out);
    }
    for (const auto& [key, name] : unregistered) {
      if (targets_.has_routing(name) && view_.shows(resource::service, name))
        add_routing(name, *out.add_upstreams());
    }
  }

 private:
  m::NeighborIntention decide(const std::string& source, const std::string& destination) const {
    if (!intentions_)
      intentions_.emplace(txn_, request_.viewpoint());
    return summary_of(intentions_->decide(source, {}, destination), intentions_->default_allow());
  }

  bool leads_here(const service_address& upstream) {
    if (!upstream.peer.empty() || upstream.is_query)
      return false;
    return std::ranges::any_of(targets_.of(upstream), [&](const service_address& target) {
      return target.is_local() && m::folded(target.name) == own_key_;
    });
  }

  void add_downstream(const m::ServiceOverview& row, const std::string& key,
                      m::ServiceTopology& out) {
    const auto found = links_.members.find(key);
    if (found == links_.members.end() || found->second.gateway_kind == "terminating-gateway")
      return;
    const auto& other = found->second;
    const bool is_declared =
        std::ranges::any_of(other.upstreams, [this](const auto& each) { return leads_here(each); });
    if (is_declared || ((other.is_transparent || other.is_native) && key != own_key_))
      add(row, decide(row.name(), request_.service()), is_declared, *out.mutable_downstreams());
  }

  static void add(const m::ServiceOverview& row, const m::NeighborIntention& intention,
                  bool is_declared, google::protobuf::RepeatedPtrField<m::ServiceNeighbor>& out) {
    const auto* source = is_declared ? from_registration : implied_source(intention);
    if (source == nullptr)
      return;
    auto& neighbor = *out.Add();
    copy_overview(row, neighbor);
    neighbor.set_source(source);
    *neighbor.mutable_intention() = intention;
  }

  void add_routing(const std::string& name, m::ServiceNeighbor& neighbor) const {
    neighbor.set_name(name);
    neighbor.set_datacenter(request_.viewpoint().datacenter());
    neighbor.set_source("routing-config");
    *neighbor.mutable_intention() = decide(request_.service(), name);
  }

  const storage::read_transaction& txn_;
  const m::ServiceTopologyQuery& request_;
  reads::acl_view& view_;
  std::string own_key_;
  declared_links links_;
  mutable std::optional<intention_index> intentions_;  // read at their first use
  chain_targets targets_;
};

}  // namespace

}  // namespace troupe::actors::topology

namespace troupe::actors::reads {

std::uint64_t query<m::ServiceTopologyQuery>::run(const storage::read_transaction& txn,
                                                  const m::ServiceTopologyQuery& request,
                                                  const m::filter::expression& /*filter*/,
                                                  acl_view& view, m::ServiceTopology& out) {
  topology::neighbor_finder finder(txn, request, view);
  // Any hidden instance marks the response as filtered.
  const bool sees_all = view.may_read_all(resource::node) && view.may_read_all(resource::service);
  m::ServicesOverview services;
  if (const auto names = sees_all ? finder.candidates() : std::nullopt) {
    storage::read_named_services(txn, *names, services);
  } else if (const auto counted = storage::service_overviews::as_of(txn, nullptr)) {
    counted->read(txn, {}, services, [&view](std::string_view node, std::string_view service) {
      return view.shows_instance(node, service);
    });
  }
  finder.find(services, out);
  out.set_protocol(request.is_ingress() ? topology::ingress_protocol(txn, request.service())
                                        : storage::read_service_protocol(txn, request.service()));
  out.set_filtered(view.is_filtered());
  return version(txn, request);
}

watch_interest query<m::ServiceTopologyQuery>::interest(
    const storage::read_transaction& /*txn*/, const m::ServiceTopologyQuery& /*request*/) {
  namespace topics = storage::topics;
  return {.topics = {topics::nodes, topics::services, topics::checks, topics::config_entries},
          .prefixes = {}};
}

std::uint64_t query<m::ServiceTopologyQuery>::version(const storage::read_transaction& txn,
                                                      const m::ServiceTopologyQuery& /*request*/) {
  return std::max(storage::overview_index(txn),
                  storage::largest_index(txn, {storage::index_names::config_entries}));
}

}  // namespace troupe::actors::reads
