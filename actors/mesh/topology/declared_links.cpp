#include "actors/mesh/topology/declared_links.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/discovery_chain.hpp"
#include "messages/config_entry/route_binding.hpp"
#include "storage/catalog/catalog_indexes.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::actors::topology {

namespace {

using storage::config_entry_table;

class link_reader {
 public:
  link_reader(const storage::read_transaction& txn, const std::string& datacenter,
              reads::acl_view& view)
      : txn_(txn), datacenter_(datacenter), view_(view) {}

  declared_links read() && {
    read_proxies();
    read_gateways("ingress-gateway");
    read_gateways("terminating-gateway");
    read_gateways("api-gateway");
    read_routes("http-route");
    read_routes("tcp-route");
    return std::move(links_);
  }

 private:
  mesh_member& member(std::string_view name) {
    auto& found = links_.members[m::folded(name)];
    if (found.name.empty())
      found.name = name;
    return found;
  }

  void add(mesh_member& from, service_address to) {
    if (count_ == topology_edges_max)
      links_.is_truncated = true;
    else if (from.upstreams.insert(std::move(to)).second)
      ++count_;
  }

  void read_proxies() {
    using by_connect = storage::service_by_connect_table;
    for (auto rows = txn_.scan<by_connect>(); rows.next();) {
      const auto key =
          rows.key().substr(by_connect::of_name(storage::first_part(rows.key())).size());
      const auto row = txn_.get<storage::service_table>(key);
      if (!row || !shows_instance_at(txn_, view_, key, row->service()))
        continue;
      auto& own = member(storage::connect_target(*row));
      if (row->kind() == "connect-proxy")
        own.proxy_names.insert(m::folded(row->service()));
      own.is_native = own.is_native || row->connect().native();
      own.is_transparent = own.is_transparent || row->proxy().mode() == "transparent";
      for (const auto& each : row->proxy().upstreams()) {
        if (each.centrally_configured() || each.destination_name() == "*")
          continue;
        const bool is_here = !each.destination_peer().empty() || each.datacenter() == datacenter_;
        add(own, {.name = each.destination_name(),
                  .datacenter = is_here ? "" : each.datacenter(),
                  .peer = messages::folded(each.destination_peer()),
                  .is_query = each.destination_type() == "prepared_query"});
      }
    }
  }

  void read_gateways(std::string_view kind) {
    for (auto rows = txn_.scan<config_entry_table>(config_entry_table::of_kind(kind));
         rows.next();) {
      const std::string name = m::config_entries::name_of(rows.value());
      if (!view_.shows(resource::service, name))
        continue;
      auto& gateway = member(name);
      gateway.gateway_kind = kind;
      m::GatewayServices linked;
      if (!links_.is_truncated)
        storage::read_gateway_services(txn_, name, linked);
      for (const auto& each : linked.services()) {
        if (view_.shows(resource::service, each.service().name()))
          add(gateway, {each.service().name()});
      }
    }
  }

  void read_routes(std::string_view kind) {
    for (auto rows = txn_.scan<config_entry_table>(config_entry_table::of_kind(kind));
         rows.next();) {
      if (!view_.shows(resource::mesh, {}))
        return;
      const auto entry = rows.value();
      const auto backends = entry.has_http_route()
                                ? m::config_entries::backends_of(entry.http_route())
                                : m::config_entries::backends_of(entry.tcp_route());
      for (const auto& parent : m::config_entries::parent_gateways(entry)) {
        const auto gateway = links_.members.find(parent);
        if (gateway == links_.members.end() || gateway->second.gateway_kind != "api-gateway")
          continue;
        for (const auto& backend : backends)
          add(gateway->second, {backend});
      }
    }
  }

  const storage::read_transaction& txn_;
  const std::string& datacenter_;
  reads::acl_view& view_;
  declared_links links_;
  std::size_t count_ = 0;
};

}  // namespace

declared_links read_declared_links(const storage::read_transaction& txn,
                                   const std::string& datacenter, reads::acl_view& view) {
  return link_reader(txn, datacenter, view).read();
}

// Keys are folded, but ACL rules match the node's own spelling.
bool shows_instance_at(const storage::read_transaction& txn, reads::acl_view& view,
                       std::string_view key, std::string_view service) {
  if (view.may_read_all(resource::node))
    return view.shows(resource::service, service);
  const auto node = txn.get<storage::node_table>(storage::first_part(key));
  return node && view.shows_instance(node->node(), service);
}

chain_targets::chain_targets(const storage::read_transaction& txn, std::string datacenter)
    : txn_(txn), datacenter_(std::move(datacenter)) {}

bool chain_targets::has_routing(const std::string& service) const {
  constexpr std::array kinds{"service-resolver", "service-splitter", "service-router"};
  return std::ranges::any_of(kinds, [&](std::string_view kind) {
    return txn_.contains<config_entry_table>(config_entry_table::key(kind, service));
  });
}

void chain_targets::add_subsets(const service_address& upstream, const m::DiscoveryChain& chain) {
  const auto is_local = [this](const m::ChainTarget& each) {
    return each.peer().empty() && each.datacenter() == datacenter_ && !each.external();
  };
  m::ProxyUpstream routed;
  m::add_default_splits(chain, routed);
  for (const auto& split : routed.splits()) {
    failover_list list;
    for (const auto& id : split.targets())
      list.push_back(chain.targets().at(id));
    if (split.weight() > 0 && !list.empty() && !list.front().service_subset().empty() &&
        std::ranges::all_of(list, is_local))
      subsets_[upstream].push_back(std::move(list));
  }
}

const std::set<service_address>& chain_targets::of(const service_address& upstream) {
  auto& targets = known_[upstream];
  if (!targets.empty())
    return targets;
  if (upstream.peer.empty() && !upstream.is_query && has_routing(upstream.name)) {
    m::DiscoveryChainQuery query;
    query.set_service(upstream.name);
    query.set_datacenter(upstream.datacenter.empty() ? datacenter_ : upstream.datacenter);
    const auto chain = m::config_entries::compile_chain(
        query, "", [this](std::string_view kind, const std::string& name) {
          return txn_.get<config_entry_table>(config_entry_table::key(kind, name));
        });
    if (chain && txn_.spend(chain->nodes().size())) {
      add_subsets(upstream, *chain);
      for (const auto& [id, target] : chain->targets()) {
        const bool is_here = !target.peer().empty() || target.datacenter() == datacenter_;
        targets.insert({target.service(), is_here ? "" : target.datacenter(),
                        messages::folded(target.peer())});
      }
    }
  }
  if (targets.empty())
    targets.insert(upstream);
  return targets;
}

}  // namespace troupe::actors::topology
