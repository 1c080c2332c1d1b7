#include "actors/peering/sync/catalog_export.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "actors/authorization/spiffe_id.hpp"
#include "actors/peering/sync/import_rules.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds/exported_services.hpp"
#include "messages/peering/names.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/peering/read_peering.hpp"

namespace troupe::actors::peering {

namespace {

using storage::config_entry_table;
using storage::service_by_name_table;
using storage::service_table;

constexpr std::array exported_chain_kinds{"service-resolver", "service-router", "service-splitter"};

// Followed by the gateway's ID, so that it stays the same when other gateways come and go.
std::string proxy_id_prefix(std::string_view service) {
  return messages::peering::exported_proxy_name(service) + "-";
}

std::string proxy_key(std::string_view service, std::string_view gateway_key) {
  const auto node = service_key_of(gateway_key);
  return std::string(service)
      .append(node)
      .append(proxy_id_prefix(storage::first_part(service)))
      .append(gateway_key.substr(node.size()));
}

}  // namespace

// -- changes

void catalog_export::changed(const catalog_changes& changes, sync_time now) {
  is_mesh_config_stale_ |= changes.mesh_config || changes.everything;
  if (changes.everything)
    core_->touch_range({}, now);
  for (const auto& key : changes.instances) {
    touch_service(service_key_of(key), now);
    if (may_export(service_key_of(key)))
      core_->touch(key, now);
  }
  for (const auto& service : changes.services) {
    touch_service(service, now);
    if (may_export(service))
      core_->touch_range(service, now);
  }
  for (const auto& service : changes.chains)
    touch_service(service, now);
}

void catalog_export::changed(const mesh_changes& changes, sync_time now) {
  for (const auto& group : changes.groups) {
    if (const auto users = group_users_.extract(group)) {
      for (const auto& service : users.mapped())
        touch_proxies(service, now);
    }
  }
  if (changes.gateways.empty())
    return;
  for (const auto& service : core_->service_keys()) {
    for (const auto& gateway : changes.gateways)
      core_->touch(proxy_key(service, gateway), now);
  }
}

// A wildcard covers a service only while it has instances or a chain.
void catalog_export::touch_service(std::string_view service, sync_time now) {
  if (has_wildcard_)
    core_->touch(std::string(service), now);
  if (const auto users = plain_users_.find(service); users != plain_users_.end()) {
    for (const auto& user : users->second)
      touch_proxies(user, now);
    plain_users_.erase(users);
  }
}

void catalog_export::touch_proxies(std::string_view service, sync_time now) {
  for (const auto& [key, gateway] : mesh_->gateways())
    core_->touch(proxy_key(service, key), now);
}

messages::result<bool> catalog_export::advance(const storage::read_transaction& txn,
                                               std::size_t keys, sync_time now) {
  txn_ = &txn;
  now_ = now;
  current_ = {};
  // Not left to the notification, which may come after a row that is no longer exported was read.
  const auto index = txn.get<storage::index_table>(storage::index_names::config_entries);
  if (std::exchange(config_index_, index) != index)
    read_exports(now);
  if (std::exchange(is_mesh_config_stale_, false))
    read_mesh_config(now);
  auto has_more = core_->advance(*this, keys, now);
  txn_ = nullptr;
  return has_more;
}

void catalog_export::read_exports(sync_time now) {
  auto entry =
      txn_->get<config_entry_table>(config_entry_table::key("exported-services", "default"))
          .value_or(messages::ConfigEntry());
  if (storage::is_ambiguous_peer(*txn_, peer_))
    entry.Clear();
  const auto before = std::exchange(named_, {});
  const bool had_wildcard = std::exchange(has_wildcard_, false);
  for (const auto& service : entry.exported_services().services()) {
    if (std::ranges::none_of(service.consumers(), [&](const auto& consumer) {
          return messages::folded(consumer.peer()) == peer_;
        }))
      continue;
    if (service.name() == "*")
      has_wildcard_ = true;
    else
      named_.try_emplace(service_key(service.name()), service.name());
  }
  if (core_->has_read_nothing())
    return;
  std::vector<std::pair<std::string, std::string>> differing;
  std::ranges::set_symmetric_difference(before, named_, std::back_inserter(differing));
  for (const auto& [key, name] : differing) {
    core_->touch(key, now);
    if (core_->holds(key))  // exported again before its removal was sent
      core_->touch_range(key, now);
  }
  if (has_wildcard_ && !had_wildcard)
    core_->touch_range({}, now);
  if (had_wildcard && !has_wildcard_) {
    for (auto& key : core_->service_keys())
      core_->touch(std::move(key), now);
    core_->touch_range({}, now);  // for those that are withheld
  }
}

void catalog_export::read_mesh_config(sync_time now) {
  messages::CaRoots roots;
  storage::read_ca_roots(*txn_, roots);
  trust_domain_ = roots.trust_domain();
  group_users_.clear();
  plain_users_.clear();
  if (mesh_->gateways().empty())
    return;
  for (const auto& service : core_->service_keys())
    touch_proxies(service, now);
}

// -- reads

const std::optional<std::string>& catalog_export::select(std::string_view service) {
  if (current_.key == service)
    return current_.name;
  current_ = {std::string(service), exported_name(service), std::nullopt};
  // Its instances now read as missing. It may be back by the time its own key is read.
  if (!current_.name && core_->holds(service)) {
    core_->touch(current_.key, now_);
    core_->touch_range(current_.key, now_);
  }
  return current_.name;
}

std::optional<std::string> catalog_export::exported_name(std::string_view service) const {
  const auto folded_name = storage::first_part(service);
  if (service.empty() || messages::config_entries::is_never_exported(folded_name))
    return std::nullopt;
  if (const auto named = named_.find(service); named != named_.end())
    return named->second;
  if (!has_wildcard_)
    return std::nullopt;
  // The first instance stands for all, as in /v1/exported-services.
  if (auto rows = txn_->scan<service_by_name_table>(service); rows.next()) {
    const auto first = txn_->get<service_table>(rows.key().substr(service.size()));
    return first && first->kind().empty() ? std::optional(first->service()) : std::nullopt;
  }
  for (const auto* kind : exported_chain_kinds) {
    if (const auto entry =
            txn_->get<config_entry_table>(config_entry_table::key(kind, folded_name)))
      return messages::config_entries::name_of(*entry);
  }
  return std::nullopt;
}

const mesh_route& catalog_export::route() {
  if (current_.route)
    return *current_.route;
  const auto& found = current_.route.emplace(
      find_mesh_route(*txn_, *mesh_, current_.name.value_or(""), datacenter_));
  for (const auto& group : found.groups)
    group_users_[group].insert(current_.key);
  for (const auto& name : found.plain_services)
    plain_users_[service_key(name)].insert(current_.key);
  return found;
}

std::optional<messages::ImportedInstance> catalog_export::find(std::string_view key) {
  const auto service = service_key_of(key);
  const auto& name = select(service);
  if (!name)
    return std::nullopt;
  messages::ImportedInstance row;
  row.set_service(*name);
  if (key == service)
    return row;
  auto instance = find_proxy(*name, key);
  if (!instance) {
    const auto plain = txn_->get<service_table>(key.substr(service.size()));
    if (!plain || !plain->kind().empty() || service_key(plain->service()) != service)
      return std::nullopt;
    instance = storage::whole_instance(*txn_, *plain);
  }
  *row.mutable_instance() = shared_fields(*instance, datacenter_);
  return row;
}

std::optional<messages::CheckServiceNode> catalog_export::find_proxy(const std::string& name,
                                                                     std::string_view key) {
  const auto names = split_key(key);
  const auto prefix = proxy_id_prefix(names.service());
  if (!names.id().starts_with(prefix) || trust_domain_.empty())
    return std::nullopt;
  const auto gateway =
      mesh_->gateways().find(service_table::key(names.node(), names.id().substr(prefix.size())));
  if (gateway == mesh_->gateways().end() || !route().is_in_mesh)
    return std::nullopt;
  auto proxy = gateway->second;
  auto& service = *proxy.mutable_service();
  service.set_kind("connect-proxy");
  service.set_id(proxy_id_prefix(name) + service.id());
  service.set_service(messages::peering::exported_proxy_name(name));
  service.mutable_proxy()->set_destination_service_name(name);
  auto& meta = *service.mutable_connect()->mutable_peer_meta();
  meta.add_sni(messages::peering::exported_sni(names.service(), peer_, trust_domain_));
  meta.add_spiffe_id(format_service_spiffe_id(trust_domain_, datacenter_, name));
  for (const auto& target : route().targets) {
    if (target != name)
      meta.add_spiffe_id(format_service_spiffe_id(trust_domain_, datacenter_, target));
  }
  meta.set_protocol(route().protocol);
  auto& check = *proxy.mutable_checks(0);
  check.set_node(proxy.node().node());
  check.set_check_id(service.id() + ":overall-check");
  check.set_name("overall-check");
  check.set_service_id(service.id());
  check.set_service_name(service.service());
  if (!route().is_healthy)
    check.set_status("critical");
  return proxy;
}

std::optional<std::string> catalog_export::next_key(std::string_view after) {
  const auto service = service_key_of(after);
  if (select(service)) {
    auto next = stored_key_after<service_by_name_table>(*txn_, service, after);
    keep_smaller(next, next_proxy_key(after));
    if (next)
      return next;
  }
  return next_service_key(service);
}

std::optional<std::string> catalog_export::next_proxy_key(std::string_view after) const {
  const auto service = service_key_of(after);
  const auto node = service_key_of(after.substr(service.size()));
  const auto& gateways = mesh_->gateways();
  for (auto at = gateways.lower_bound(node); at != gateways.end(); ++at) {
    if (auto key = proxy_key(service, at->first); key > after)
      return key;
  }
  return std::nullopt;
}

std::optional<std::string> catalog_export::next_service_key(std::string_view service) const {
  auto next = key_after(named_, service);
  if (!has_wildcard_)
    return next;
  std::string past_instances(service);
  if (!past_instances.empty())
    ++past_instances.back();
  if (const auto key = stored_key_after<service_by_name_table>(*txn_, {}, past_instances))
    keep_smaller(next, std::string(service_key_of(*key)));
  for (const auto* kind : exported_chain_kinds) {
    const auto prefix = config_entry_table::of_kind(kind);
    const auto after = prefix + storage::first_part(service);
    if (const auto key = stored_key_after<config_entry_table>(*txn_, prefix, after))
      keep_smaller(next, service_key(key->substr(prefix.size())));
  }
  return next;
}

}  // namespace troupe::actors::peering
