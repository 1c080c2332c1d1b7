// The graph of a datacenter's mesh.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/mesh/proxy_config/mesh_exports.hpp"
#include "actors/mesh/proxy_config/mesh_queries.hpp"
#include "actors/mesh/topology/declared_links.hpp"
#include "actors/mesh/topology/intention_index.hpp"
#include "actors/mesh/topology/queries.hpp"
#include "actors/mesh/topology/service_health.hpp"
#include "messages/limit_reached.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/topics.hpp"
#include "storage/intention/tables.hpp"
#include "storage/peering/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::topology {

namespace {

using m::intentions::any_service;

class graph_builder {
 public:
  graph_builder(const storage::read_transaction& txn, const m::TopologyViewpoint& from,
                reads::acl_view& view, m::Topology& out)
      : txn_(txn), datacenter_(from.datacenter()), view_(view), intentions_(txn, from), out_(out) {}

  void build() {
    out_.set_default_allow(intentions_.default_allow());
    add_declared();
    add_intentions();
    add_observed();
    apply_exports();
    add_health();
    out_.set_filtered(view_.is_filtered());
    if (out_.truncated())
      m::limit_reached<"topology_edges_max">();
  }

 private:
  int position_of(const service_address& address) {
    auto key = address;
    key.name = m::folded(key.name);
    const auto [found, is_new] = positions_.try_emplace(std::move(key), out_.services_size());
    if (is_new) {
      auto& row = *out_.add_services();
      row.set_name(address.name);
      row.set_datacenter(address.datacenter);
      row.set_peer(address.peer);
      if (address.is_query)
        row.set_kind("prepared-query");
      if (address.is_local())
        row.set_intentions_hidden(!view_.may_read(resource::intention, address.name));
    }
    return found->second;
  }

  // Null: the graph is full, or the query is to be run again on a worker thread.
  m::TopologyEdge* edge(const service_address& from, const service_address& to) {
    if (!txn_.spend(1))
      return nullptr;
    if (edges_.size() == topology_edges_max) {
      out_.set_truncated(true);
      return nullptr;
    }
    const auto source = position_of(from);
    const auto destination = position_of(to);
    auto*& found = edges_[{source, destination}];
    if (found == nullptr) {
      found = out_.add_edges();
      found->set_from(source);
      found->set_to(destination);
      found->set_decision("unknown");
      if (to.peer.empty() && !to.is_query && view_.may_read(resource::intention, to.name))
        decide(from, to, *found);
    }
    return found;
  }

  // Federated datacenters share their intentions, but each has its own default policy.
  void decide(const service_address& from, const service_address& to, m::TopologyEdge& edge) const {
    const auto decided = intentions_.decide(from.name, from.peer, to.name);
    if (decided.rule == nullptr && !to.datacenter.empty())
      return;
    edge.set_decision(decided.needs_l7 && decided.rule->action() != "deny" ? "l7"
                      : decided.is_allowed                                 ? "allow"
                                                                           : "deny");
    if (decided.rule != nullptr) {
      edge.set_intention_source(decided.rule->source_name());
      edge.set_intention_destination(decided.rule->destination_name());
    }
  }

  void add_declared() {
    const auto links = read_declared_links(txn_, datacenter_, view_);
    out_.set_truncated(links.is_truncated);
    for (const auto& [key, member] : links.members) {
      auto& row = *out_.mutable_services(position_of({member.name}));
      row.set_kind(member.gateway_kind);
      row.set_transparent(member.is_transparent);
    }
    chain_targets targets(txn_, datacenter_);
    for (const auto& [key, member] : links.members) {
      for (const auto& upstream : member.upstreams) {
        if (member.gateway_kind == "terminating-gateway")
          add_linked(member, upstream);
        else if (!view_.shows(resource::service, upstream.name))
          add_upstream(member, upstream, upstream);
        else
          std::ranges::for_each(targets.of(upstream), [&, &from = member](const auto& target) {
            add_upstream(from, upstream, target);
          });
        for (const auto& list : targets.default_subsets(upstream)) {
          if (member.gateway_kind != "terminating-gateway")
            check_subset(member, list);
        }
      }
    }
  }

  void add_upstream(const mesh_member& from, const service_address& upstream,
                    const service_address& target) {
    auto* added = edge({from.name}, target);
    if (added == nullptr)
      return;
    if (upstream == target)
      added->clear_via();
    else if (!added->declared())
      added->set_via(upstream.name);
    added->set_declared(true);
  }

  // As the problem list's `upstream`, but also for a proxy that does not run.
  void check_subset(const mesh_member& from, const chain_targets::failover_list& targets) {
    if (!std::ranges::all_of(targets,
                             [this](const auto& each) { return health_.lacks_endpoints(each); }))
      return;
    if (auto* found = edge({from.name}, {targets.front().service()}))
      found->set_no_endpoints("empty_subset");
  }

  void add_linked(const mesh_member& gateway, const service_address& service) {
    if (auto* added = edge({gateway.name}, service)) {
      added->set_declared(true);
      added->set_decision("none");
      added->clear_intention_source();
      added->clear_intention_destination();
    }
  }

  // As in the list of intentions, the owner of either end may read one.
  void add_intentions() {
    for (const auto& row : intentions_.all()) {
      const service_address from{row.source_name(), {}, row.source_peer()};
      const service_address to{row.destination_name()};
      const bool owns_source = from.peer.empty() && view_.may_read(resource::intention, from.name);
      if (!owns_source && !view_.shows(resource::intention, to.name))
        continue;
      auto* added = edge(from, to);
      if (added != nullptr && added->decision() == "unknown" &&
          intentions_.decide(from.name, from.peer, to.name).rule == &row)
        decide(from, to, *added);
    }
  }

  void add_observed() {
    for (auto rows = txn_.scan<storage::observed_connection_table>(); rows.next();) {
      const auto row = rows.value();
      if (!view_.shows(resource::intention, row.destination()))
        continue;
      const auto [source, peer] = m::intentions::split_source_text(row.source());
      const bool is_remote = peer.empty() && row.source_datacenter() != datacenter_;
      auto* seen =
          edge({std::string(source), is_remote ? row.source_datacenter() : "", std::string(peer)},
               {row.destination()});
      if (seen != nullptr && row.allowed())
        seen->set_last_allowed(row.last_seen_ns());
      else if (seen != nullptr)
        seen->set_last_denied(row.last_seen_ns());
    }
  }

  void add_health() {
    std::vector<std::string_view> no_endpoints;
    for (auto& service : *out_.mutable_services())
      no_endpoints.push_back(service.name() != any_service && txn_.spend(1) ? health_.fill(service)
                                                                            : "");
    // A terminating gateway dials the instances themselves.
    for (auto& edge : *out_.mutable_edges()) {
      const auto cause = no_endpoints[static_cast<std::size_t>(edge.to())];
      const auto& health = out_.services(edge.to()).health();
      if (edge.declared() && edge.decision() != "none" &&
          (!cause.empty() || health == "down" || health == "missing"))
        edge.set_no_endpoints(std::string(cause));
    }
  }

  // A sidecar trusts a peer only while its service is exported to it, itself or by way of a chain.
  void apply_exports() {
    reads::mesh_exports exports(txn_);
    for (auto& edge : *out_.mutable_edges()) {
      const auto& peer = out_.services(edge.from()).peer();
      const auto& service = out_.services(edge.to()).name();
      if (peer.empty() || service == any_service || edge.decision() == "deny" || !txn_.spend(1))
        continue;
      if (!view_.may_read(resource::mesh, {})) {
        edge.set_decision("unknown");
      } else if (!exports.peers_of(service).contains(peer) && !trusts(service, peer)) {
        edge.set_decision("deny");
        edge.set_not_exported(true);
      }
    }
  }

  bool trusts(const std::string& service, const std::string& peer) const {
    m::PeerTrustQuery request;
    request.set_exported_service(service);
    m::PeerTrustBundles trusted;
    reads::query<m::PeerTrustQuery>::run(txn_, request, {}, trusted);
    return std::ranges::any_of(trusted.bundles(),
                               [&](const auto& each) { return each.peer() == peer; });
  }

  const storage::read_transaction& txn_;
  const std::string& datacenter_;
  reads::acl_view& view_;
  intention_index intentions_;
  service_health health_{txn_, view_};
  m::Topology& out_;
  std::map<service_address, int> positions_;  // with folded names
  std::map<std::pair<int, int>, m::TopologyEdge*> edges_;
};

}  // namespace

}  // namespace troupe::actors::topology

namespace troupe::actors::reads {

std::uint64_t query<m::TopologyQuery>::run(const storage::read_transaction& txn,
                                           const m::TopologyQuery& request,
                                           const m::filter::expression& /*filter*/, acl_view& view,
                                           m::Topology& out) {
  topology::graph_builder(txn, request.viewpoint(), view, out).build();
  return version(txn, request);
}

watch_interest query<m::TopologyQuery>::interest(const storage::read_transaction& txn,
                                                 const m::TopologyQuery& /*request*/) {
  namespace topics = storage::topics;
  watch_interest wanted{
      .topics = {topics::nodes, topics::services, topics::checks, topics::config_entries,
                 topics::observed_connections, topics::peerings},
      .prefixes = {}};
  for (auto rows = txn.scan<storage::peering_table>(); rows.next();)
    wanted.topics.push_back(topics::imports(rows.key()));
  return wanted;
}

std::uint64_t query<m::TopologyQuery>::version(const storage::read_transaction& txn,
                                               const m::TopologyQuery& /*request*/) {
  namespace names = storage::index_names;
  auto index = storage::largest_index(
      txn, {names::config_entries, names::observed_connections, names::peerings});
  for (auto rows = txn.scan<storage::peering_table>(); rows.next();)
    index = std::max(index, storage::largest_index(txn, {names::imports(rows.key())}));
  return std::max(index, storage::overview_index(txn));
}

}  // namespace troupe::actors::reads
