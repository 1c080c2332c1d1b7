#include "storage/catalog/virtual_ips.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/commands.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::storage {

using messages::AssignVirtualIps;

namespace {

// 240.0.0.0/4 without its first and its last address.
constexpr std::uint32_t network = 240U << 24;
constexpr std::uint32_t last_number = 0x0ffffffe;

std::string address_text(std::uint32_t number) {
  const auto address = network + number;
  std::string text;
  for (int shift = 24; shift >= 0; shift -= 8)
    text += (text.empty() ? "" : ".") + std::to_string((address >> shift) & 0xff);
  return text;
}

std::uint32_t number_in(const std::string& digits) {
  std::uint32_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return number;
}

std::optional<std::string> lowest_free(apply_context& batch) {
  auto rows = batch.txn().scan<virtual_ip_table>(virtual_ip_table::all_free());
  return rows.next() ? std::optional(rows.value()) : std::nullopt;
}

std::vector<std::pair<std::string, AssignVirtualIps>> all_given(const transaction& txn) {
  std::vector<std::pair<std::string, AssignVirtualIps>> all;
  for (auto rows = txn.scan<virtual_ip_table>(virtual_ip_table::all_given()); rows.next();) {
    all.emplace_back(rows.key(), AssignVirtualIps());
    if (!all.back().second.ParseFromString(rows.value()))
      txn.fail_damaged(virtual_ip_table::name, rows.key());
  }
  return all;
}

// Empty: there is none left.
std::string next_number(apply_context& batch) {
  auto& txn = batch.txn();
  if (auto freed = lowest_free(batch)) {
    txn.erase<virtual_ip_table>(virtual_ip_table::of_free(number_in(*freed)));
    return *freed;
  }
  const auto given = txn.get<virtual_ip_table>(virtual_ip_table::highest());
  const auto number = given ? number_in(*given) + 1 : 1;
  if (number > last_number)
    return {};
  txn.put<virtual_ip_table>(virtual_ip_table::highest(), std::to_string(number));
  return std::to_string(number);
}

std::string linked_address_tag(const std::string& service) {
  return std::string(virtual_address_tag) + ":" + service;
}

// Without an entry the row stays as it is, as in 0.10.0.
void tag_linked_addresses(apply_context& batch, messages::NodeService& gateway) {
  const auto& txn = batch.txn();
  const auto entry =
      txn.get<config_entry_table>(config_entry_table::key(gateway.kind(), gateway.service()));
  if (!entry)
    return;
  untag_linked_addresses(gateway);
  for (const auto& service : entry->terminating_gateway().services()) {
    const auto number = txn.get<virtual_ip_table>(virtual_ip_table::of_service(service.name()));
    if (number && service.name() != "*")
      (*gateway.mutable_tagged_addresses())[linked_address_tag(service.name())].set_address(
          address_text(number_in(*number)));
  }
}

// Gives it one if it has none. Empty: there is none left.
std::string number_at(apply_context& batch, const std::string& key) {
  if (auto had = batch.txn().get<virtual_ip_table>(key))
    return *had;
  auto number = next_number(batch);
  if (!number.empty())
    batch.txn().put<virtual_ip_table>(key, number);
  return number;
}

std::string virtual_ip_number(apply_context& batch, std::string_view service) {
  return number_at(batch, virtual_ip_table::of_service(service));
}

std::string imported_address_key(std::string_view peering_id, std::string_view service) {
  return composite_key({"p", peering_id, folded(service)});
}

void set_virtual_address_tag(messages::NodeService& row, const std::string& number) {
  if (number.empty())
    return;
  auto& address = (*row.mutable_tagged_addresses())[virtual_address_tag];
  address.set_address(address_text(number_in(number)));
  address.set_port(row.port());
}

bool has_entry_with_address(const transaction& txn, std::string_view service) {
  return std::ranges::any_of(messages::config_entries::stored_kinds(), [&](const auto& kind) {
    return kind.has_virtual_ip &&
           txn.contains<config_entry_table>(config_entry_table::key(kind.name, service));
  });
}

}  // namespace

std::vector<std::string> virtual_addresses_of(const transaction& txn, std::string_view service) {
  const auto number = txn.get<virtual_ip_table>(virtual_ip_table::of_service(service));
  if (!number)
    return {};
  std::vector<std::string> all{address_text(number_in(*number))};
  const auto key = virtual_ip_table::given_to(service);
  AssignVirtualIps manual;
  if (!manual.ParseFromString(txn.get<virtual_ip_table>(key).value_or("")))
    txn.fail_damaged(virtual_ip_table::name, key);
  all.insert(all.end(), manual.addresses().begin(), manual.addresses().end());
  return all;
}

void give_virtual_address(apply_context& batch, std::string_view service) {
  (void)virtual_ip_number(batch, service);
}

void untag_linked_addresses(messages::NodeService& row) {
  const auto prefix = linked_address_tag({});
  auto& tagged = *row.mutable_tagged_addresses();
  for (auto each = tagged.begin(); each != tagged.end();)
    each = each->first.starts_with(prefix) ? tagged.erase(each) : std::next(each);
}

void tag_virtual_address(apply_context& batch, messages::NodeService& row) {
  if (row.kind() == "terminating-gateway")
    tag_linked_addresses(batch, row);
  const auto service = connect_target(row);
  if (!service.empty())
    set_virtual_address_tag(row, virtual_ip_number(batch, service));
}

void free_virtual_address_if_unused(apply_context& batch, std::string_view service) {
  auto& txn = batch.txn();
  const auto key = virtual_ip_table::of_service(service);
  const auto number = txn.get<virtual_ip_table>(key);
  if (!number || txn.scan<service_by_name_table>(service_by_name_table::of_name(service)).next() ||
      txn.scan<service_by_connect_table>(service_by_connect_table::of_name(service)).next() ||
      has_entry_with_address(txn, service))
    return;
  if (is_named_by_terminating_gateway(txn, service))
    return;
  txn.erase<virtual_ip_table>(key);
  txn.erase<virtual_ip_table>(virtual_ip_table::given_to(service));
  txn.put<virtual_ip_table>(virtual_ip_table::of_free(number_in(*number)), *number);
}

void give_imported_address(apply_context& batch, std::string_view peering_id,
                           std::string_view service) {
  (void)number_at(batch, imported_address_key(peering_id, service));
}

void free_imported_address(apply_context& batch, std::string_view peering_id,
                           std::string_view service) {
  auto& txn = batch.txn();
  const auto key = imported_address_key(peering_id, service);
  if (const auto number = txn.get<virtual_ip_table>(key)) {
    txn.erase<virtual_ip_table>(key);
    txn.put<virtual_ip_table>(virtual_ip_table::of_free(number_in(*number)), *number);
  }
}

void tag_imported_address(const transaction& txn, std::string_view peering_id,
                          messages::NodeService& proxy) {
  const auto key = imported_address_key(peering_id, proxy.proxy().destination_service_name());
  set_virtual_address_tag(proxy, txn.get<virtual_ip_table>(key).value_or(""));
}

messages::CommandResult assign_virtual_addresses(apply_context& batch,
                                                 const AssignVirtualIps& command) {
  auto& txn = batch.txn();
  auto result = done();
  auto& told = *result.mutable_virtual_ips();
  if (!txn.contains<virtual_ip_table>(virtual_ip_table::of_service(command.service())))
    return result;
  told.set_found(true);
  batch.bump(manual_virtual_ips);
  batch.touch(manual_virtual_ips);
  const auto own_key = virtual_ip_table::given_to(command.service());
  for (auto& [key, had] : all_given(txn)) {
    auto& addresses = *had.mutable_addresses();
    const auto rest = std::remove_if(addresses.begin(), addresses.end(), [&](const auto& each) {
      return std::find(command.addresses().begin(), command.addresses().end(), each) !=
             command.addresses().end();
    });
    if (key == own_key || rest == addresses.end())
      continue;
    addresses.erase(rest, addresses.end());
    txn.put<virtual_ip_table>(key, had.SerializeAsString());
    told.add_unassigned_from(had.service());
  }
  txn.put<virtual_ip_table>(own_key, command.SerializeAsString());
  return result;
}

}  // namespace troupe::storage
