#include "actors/peering/sync/mesh_index.hpp"

#include <google/protobuf/util/message_differencer.h>

#include "actors/peering/sync/import_rules.hpp"
#include "actors/peering/sync/item_key.hpp"
#include "messages/catalog/wan_addresses.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::actors::peering {

namespace {

std::string worst_status_of(const messages::CheckServiceNode& instance) {
  std::string worst = "passing";
  for (const auto& check : instance.checks()) {
    if (check.status() == "warning")
      worst = check.status();
    else if (check.status() != "passing")
      return "critical";
  }
  return worst;
}

std::optional<mesh_group> mesh_group_of(const messages::NodeService& service) {
  if (service.kind() == "terminating-gateway")
    return mesh_group{true, messages::folded(service.service())};
  if (const auto target = storage::connect_target(service); !target.empty())
    return mesh_group{false, messages::folded(target)};
  return std::nullopt;
}

messages::CheckServiceNode gateway_for_peers(messages::CheckServiceNode whole) {
  messages::CheckServiceNode gateway;
  *gateway.mutable_node() = shared_fields(whole, {}).node();
  gateway.add_checks()->set_status(worst_status_of(whole));
  messages::wan::translate(*whole.mutable_node());
  messages::wan::translate(*whole.mutable_service());
  const auto& local = whole.service();
  auto& service = *gateway.mutable_service();
  service.set_id(local.id());
  service.set_address(local.address().empty() ? whole.node().address() : local.address());
  service.set_port(local.port());
  if (local.has_weights())
    *service.mutable_weights() = local.weights();
  return gateway;
}

}  // namespace

void mesh_index::touch(const messages::CheckServiceNode& changed) {
  const auto& service = changed.service();
  auto key = storage::service_table::key(changed.node().node(), service.id());
  // A removal does not tell the kind, and a plain instance may have been another kind before.
  if (!service.kind().empty() || service.connect().native() || members_.contains(key) ||
      gateways_.contains(key))
    queue_.add(std::move(key), {});
}

mesh_changes mesh_index::advance(const storage::transaction& txn, std::size_t keys) {
  const auto next = [&](std::string_view after) {
    auto key = stored_key_after<storage::service_table>(txn, {}, after);
    keep_smaller(key, key_after(members_, after));
    keep_smaller(key, key_after(gateways_, after));
    return key;
  };
  mesh_changes changes;
  for (; keys > 0; --keys) {
    const auto changed = queue_.pop(next);
    if (!changed)
      break;
    std::optional<messages::CheckServiceNode> gateway;
    std::optional<member> now;
    if (const auto service = txn.get<storage::service_table>(changed->key)) {
      if (service->kind() == "mesh-gateway")
        gateway = gateway_for_peers(storage::whole_instance(txn, *service));
      else if (auto group = mesh_group_of(*service))
        now = member{*std::move(group),
                     worst_status_of(storage::whole_instance(txn, *service)) != "critical"};
    }
    update_gateway(changed->key, std::move(gateway), changes);
    update_member(changed->key, std::move(now), changes);
  }
  return changes;
}

bool mesh_index::has_healthy_instances(const mesh_group& group) const {
  const auto found = counts_.find(group);
  return found != counts_.end() && found->second.healthy > 0;
}

void mesh_index::update_gateway(const std::string& key,
                                std::optional<messages::CheckServiceNode> gateway,
                                mesh_changes& changes) {
  if (!gateway) {
    if (gateways_.erase(key) > 0)
      changes.gateways.insert(key);
    return;
  }
  auto& known = gateways_[key];
  if (google::protobuf::util::MessageDifferencer::Equals(known, *gateway))
    return;
  known = *std::move(gateway);
  changes.gateways.insert(key);
}

// Counts the new state before it drops the old one, so that a group never seems empty between.
void mesh_index::update_member(const std::string& key, std::optional<member> now,
                               mesh_changes& changes) {
  const auto before = members_.extract(key);
  if (now) {
    tally(*now, 1, changes);
    members_.emplace(key, *std::move(now));
  }
  if (before)
    tally(before.mapped(), -1, changes);
}

void mesh_index::tally(const member& one, int by, mesh_changes& changes) {
  auto& counted = counts_[one.group];
  const std::pair before(counted.all > 0, counted.healthy > 0);
  counted.all += by;
  counted.healthy += one.is_healthy ? by : 0;
  if (before != std::pair(counted.all > 0, counted.healthy > 0))
    changes.groups.insert(one.group);
  if (counted.all == 0)
    counts_.erase(one.group);
}

}  // namespace troupe::actors::peering
