#include "storage/config_entry/api_gateway_reader.hpp"

#include <algorithm>
#include <utility>

#include "messages/catalog/check_ids.hpp"
#include "messages/config_entry/discovery_chain.hpp"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/config_entry/jwt_references.hpp"
#include "messages/config_entry/kinds/api_gateway.hpp"
#include "messages/config_entry/kinds/gateway_routes.hpp"
#include "messages/config_entry/kinds/jwt_provider.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/entry_links.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::storage {

namespace config_entries = messages::config_entries;

namespace {

constexpr std::string_view api_gateway_kind =
    config_entries::kind_traits<messages::ApiGateway>::name;
constexpr std::string_view gateway_route_kinds[] = {
    config_entries::kind_traits<messages::HttpRoute>::name,
    config_entries::kind_traits<messages::TcpRoute>::name};

void read_gateway_routes(const read_transaction& txn, std::string_view kind,
                         const std::string& gateway, api_gateway_reader::entry_list& out) {
  // A secondary datacenter may have no index.
  if (!has_entry_links(txn)) {
    for (auto rows = txn.scan<config_entry_table>(config_entry_table::of_kind(kind));
         rows.next();) {
      auto route = rows.value();
      if (std::ranges::count(config_entries::parent_gateways(route), folded(gateway)) > 0)
        *out.Add() = std::move(route);
    }
    return;
  }
  const auto prefix = config_link_table::to(gateway, kind);
  for (auto rows = txn.scan<config_link_table>(prefix); rows.next();) {
    const auto key = config_entry_table::key(kind, rows.key().substr(prefix.size()));
    if (auto route = txn.get<config_entry_table>(key))
      *out.Add() = *std::move(route);
  }
}

}  // namespace

bool has_entry_status(std::string_view kind) {
  return kind == api_gateway_kind || std::ranges::count(gateway_route_kinds, kind) > 0;
}

std::optional<messages::ConfigEntry> api_gateway_reader::find(std::string_view kind,
                                                              const std::string& name) {
  topics_.insert(topics::config_entry(kind, name));
  return txn_.get<config_entry_table>(config_entry_table::key(kind, name));
}

void api_gateway_reader::read_entries(const std::string& gateway, entry_list& out) {
  const auto own = find(api_gateway_kind, gateway);
  if (!own)
    return;
  *out.Add() = *own;
  topics_.insert(topics::gateway_routes(gateway));
  for (const auto kind : gateway_route_kinds)
    read_gateway_routes(txn_, kind, gateway, out);

  std::set<std::pair<std::string, std::string>> references;
  for (const auto& listener : own->api_gateway().listeners()) {
    for (const auto& certificate : listener.tls().certificates())
      references.emplace(certificate.kind(), folded(certificate.name()));
  }
  config_entries::provider_names providers;
  config_entries::add_provider_names(own->api_gateway(), providers);
  for (const auto& entry : out)
    config_entries::add_provider_names(entry.http_route(), providers);
  for (const auto& name : providers)
    references.emplace(config_entries::kind_traits<messages::JwtProvider>::name, name);
  for (const auto& [kind, name] : references) {
    if (auto found = find(kind, name))
      *out.Add() = *std::move(found);
  }
}

config_entries::chain_protocol api_gateway_reader::protocols() {
  return [this](const std::string& service) {
    if (const auto known = protocols_.find(service); known != protocols_.end())
      return known->second;
    messages::DiscoveryChainQuery query;
    query.set_service(service);
    const auto chain = config_entries::compile_chain(
        query, "", [&](std::string_view kind, const std::string& name) {
          auto entry = find(kind, name);
          if (entry && (entry->has_service_router() || entry->has_service_splitter())) {
            for (const auto& why :
                 config_entries::envoy_defects(*entry, messages::format_origin::stored))
              chain_defects_[service].insert(std::string(kind) + " " + messages::go_quote(name) +
                                             ": " + why);
          }
          return entry;
        });
    using protocol = messages::result<std::string>;
    return protocols_
        .emplace(service, chain ? protocol(chain->protocol()) : protocol(chain.error()))
        .first->second;
  };
}

// Not those of a failed agent, which cannot withdraw them.
std::string api_gateway_reader::read_rejections(const std::string& gateway) {
  messages::ServiceSelection selection;
  selection.set_service(gateway);
  messages::ServiceHealth found;
  catalog_index_ = std::max(catalog_index_, read_service_health(txn_, selection, found));
  topics_.insert(topics::service(gateway));
  std::string lines;
  for (const auto& instance : found.instances()) {
    const auto& checks = instance.checks();
    const auto id = &messages::HealthCheck::check_id;
    const auto agent = std::ranges::find(checks, messages::serf_health_id, id);
    const auto report =
        std::ranges::find(checks, messages::xds_rejection_id(instance.service().id()), id);
    if (report != checks.end() && (agent == checks.end() || agent->status() != "critical"))
      lines += report->output();
  }
  return lines;
}

const api_gateway_reader::bound_gateway& api_gateway_reader::bound(const std::string& gateway) {
  const auto [slot, is_new] = gateways_.try_emplace(folded(gateway));
  auto& found = slot->second;
  if (is_new) {
    entry_list entries;
    read_entries(gateway, entries);
    config_entries::add_gateway_entries(entries, found.config);
    found.binding =
        config_entries::bind_routes(found.config, protocols(), read_rejections(gateway));
  }
  return found;
}

template <class Route>
void api_gateway_reader::add_route_status(Route& route) {
  auto& conditions = *route.mutable_status()->mutable_conditions();
  *conditions.Add() = config_entries::accepted_condition(route, protocols());
  std::set<std::string> reported;
  for (const auto& parent : route.parents()) {
    const auto& routes = bound(parent.name()).binding.routes;
    const auto found = routes.find({route.kind(), route.name()});
    if (found == routes.end())
      *conditions.Add() = config_entries::missing_gateway_condition(parent);
    else if (reported.insert(folded(parent.name())).second)
      conditions.Add(found->second.begin(), found->second.end());
  }
}

void api_gateway_reader::add_defects(messages::ConfigEntry& route) {
  auto defects = config_entries::envoy_defects(route, messages::format_origin::stored);
  for (const auto& service : config_entries::backends_of(route.http_route()))
    defects.insert(chain_defects_[service].begin(), chain_defects_[service].end());
  if (!defects.empty())
    *route.mutable_http_route()->mutable_status()->add_conditions() =
        config_entries::left_out_condition(*defects.begin());
}

void api_gateway_reader::add_status(messages::ConfigEntry& entry) {
  if (entry.has_http_route())
    add_route_status(*entry.mutable_http_route());
  else if (entry.has_tcp_route())
    add_route_status(*entry.mutable_tcp_route());
  else if (entry.has_api_gateway())
    *entry.mutable_api_gateway()->mutable_status() =
        bound(entry.api_gateway().name()).binding.status;
  if (entry.has_http_route())
    add_defects(entry);
}

std::vector<std::string> api_gateway_reader::topics() const {
  // It may have been stopped before it looked everything up.
  if (txn_.rows_left() == 0)
    return {topics::config_entries, topics::checks};
  return {topics_.begin(), topics_.end()};
}

}  // namespace troupe::storage
