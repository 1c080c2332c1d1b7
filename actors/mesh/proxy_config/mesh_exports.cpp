#include "actors/mesh/proxy_config/mesh_exports.hpp"

#include <string_view>
#include <utility>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/discovery_chain.hpp"
#include "messages/config_entry/kinds/exported_services.hpp"
#include "messages/mesh/default_splits.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/peering/names.hpp"
#include "storage/config_entry/entry_links.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/peering/tables.hpp"

namespace troupe::actors::reads {

namespace {

constexpr const char* exports_kind = "exported-services";

}  // namespace

mesh_exports::mesh_exports(const storage::read_transaction& txn)
    : txn_(txn), entries_([&txn](std::string_view kind, const std::string& name) {
        return txn.get<storage::config_entry_table>(storage::config_entry_table::key(kind, name));
      }) {
  for (auto& peering : storage::read_peerings(txn)) {
    if (messages::peering::is_trusted_in_mesh(peering)) {
      auto name = peering.name();
      peerings_.emplace(std::move(name), std::move(peering));
    }
  }
  if (peerings_.empty())
    return;
  const auto& entry =
      entries_.find(exports_kind, std::string(messages::config_entries::default_name));
  for (const auto& service : entry.exported_services().services()) {
    for (const auto& consumer : service.consumers()) {
      if (auto peer = messages::folded(consumer.peer());
          peerings_.contains(peer) && !messages::peering::is_ambiguous(peerings_.at(peer)))
        (service.name() == "*" ? of_wildcard_ : named_[messages::folded(service.name())])
            .insert(std::move(peer));
    }
  }
}

std::set<std::string> mesh_exports::peers_of(const std::string& service) const {
  const auto name = messages::folded(service);
  if (messages::config_entries::is_never_exported(name))
    return {};
  auto peers = of_wildcard_;
  if (const auto found = named_.find(name); found != named_.end())
    peers.insert(found->second.begin(), found->second.end());
  return peers;
}

std::vector<std::string> mesh_exports::server_names(const std::string& trust_domain) const {
  std::vector<std::string> all;
  const auto add = [&](const std::string& service, const std::set<std::string>& peers) {
    for (const auto& peer : peers)
      all.push_back(messages::folded(messages::peering::exported_sni(service, peer, trust_domain)));
  };
  add("*", of_wildcard_);
  for (const auto& [service, peers] : named_)
    add(service, peers);
  return all;
}

std::vector<export_split> mesh_exports::splits_of(const std::string& service,
                                                  const std::string& datacenter,
                                                  const std::string& trust_domain) {
  messages::DiscoveryChainQuery query;
  query.set_service(service);
  messages::config_entries::chain_redirects redirects(entries_, datacenter);
  const auto chain = messages::config_entries::compile_chain(query, trust_domain, redirects);
  if (!chain)
    return {};
  messages::ProxyUpstream upstream;
  messages::add_default_splits(*chain, upstream);
  std::vector<export_split> splits;
  for (const auto& split : upstream.splits()) {
    export_split local{split.weight(), {}};
    for (const auto& id : split.targets()) {
      const auto& target = chain->targets().at(id);
      if (target.peer().empty() && target.datacenter() == datacenter && !target.external())
        local.targets.push_back(target);
    }
    if (!local.targets.empty())
      splits.push_back(std::move(local));
  }
  return splits;
}

std::set<std::string> mesh_exports::sources_of(const std::string& service) const {
  auto found = storage::services_leading_to(txn_, service);
  if (!storage::has_entry_links(txn_)) {
    for (const auto& [name, peers] : named_)
      found.insert(name);
  }
  return found;
}

std::vector<std::string> mesh_exports::topics() const {
  std::vector<std::string> all{storage::topics::peerings,
                               storage::topics::config_entries_of(exports_kind)};
  if (is_empty())
    return all;
  for (const auto* kind : storage::chain_entry_kinds)
    all.push_back(storage::topics::config_entries_of(kind));
  all.push_back(storage::topics::config_entries_of("service-defaults"));  // ExternalSNI
  return all;
}

}  // namespace troupe::actors::reads
