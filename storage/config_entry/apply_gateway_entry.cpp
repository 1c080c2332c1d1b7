#include "storage/config_entry/apply_gateway_entry.hpp"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/util/message_differencer.h>

#include "messages/config_entry/route_binding.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/catalog/virtual_ips.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::storage {

namespace {

void retag_gateway_instances(apply_context& batch, const messages::TerminatingGateway& gateway) {
  std::vector<messages::NodeService> instances;
  const auto prefix = service_by_name_table::of_name(gateway.name());
  for (auto keys = batch.txn().scan<service_by_name_table>(prefix); keys.next();) {
    auto row = batch.txn().get<service_table>(keys.key().substr(prefix.size()));
    if (row && row->kind() == gateway.kind())
      instances.push_back(*std::move(row));
  }
  for (const auto& stored : instances) {
    auto row = stored;
    untag_linked_addresses(row);
    tag_virtual_address(batch, row);
    if (google::protobuf::util::MessageDifferencer::Equals(stored, row))
      continue;
    row.set_modify_index(batch.log_index());
    put_service(batch, row);
  }
}

void touch_parent_gateways(apply_context& batch, const messages::ConfigEntry* route) {
  if (route == nullptr)
    return;
  for (const auto& gateway : messages::config_entries::parent_gateways(*route))
    batch.touch(topics::gateway_routes(gateway));
}

}  // namespace

void apply_gateway_entry(apply_context& batch, const messages::ConfigEntry* before,
                         const messages::ConfigEntry* after) {
  touch_parent_gateways(batch, before);
  touch_parent_gateways(batch, after);
  const auto& either = after != nullptr ? *after : *before;
  if (either.has_ingress_gateway() || either.has_terminating_gateway())
    batch.bump(index_names::gateway_entries);
  if (!either.has_terminating_gateway())
    return;
  std::set<std::string> linked;
  if (after != nullptr) {
    for (const auto& service : after->terminating_gateway().services()) {
      if (service.name() != "*")
        give_virtual_address(batch, service.name());
      linked.insert(folded(service.name()));
    }
  }
  retag_gateway_instances(batch, either.terminating_gateway());
  if (before == nullptr)
    return;
  for (const auto& service : before->terminating_gateway().services()) {
    if (!linked.contains(folded(service.name())))
      free_virtual_address_if_unused(batch, service.name());
  }
}

}  // namespace troupe::storage
