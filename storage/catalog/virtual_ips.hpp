// Virtual addresses of the services of the mesh: from 240.0.0.1 on, a service the lowest that is
// free. Given with the first proxy or native instance, or with a config entry of a kind that has
// `has_virtual_ip`; taken back once the service has no instance, proxy or such entry.
#pragma once

#include <string>
#include <vector>

#include "storage/apply.hpp"

namespace troupe::storage {

// The key of a service's tagged addresses under which its instances in the mesh show it.
inline constexpr const char* virtual_address_tag = "consul-virtual";

// The index and the topic of the last assignment by an operator.
inline const std::string manual_virtual_ips = "manual_virtual_ips";

// Tags an instance in the mesh with the virtual address of the service that it serves; once all of
// 240.0.0.0/4 is given, it goes without. A terminating gateway gets one tag for each service that
// its entry names, such as "consul-virtual:db".
void tag_virtual_address(apply_context& batch, messages::NodeService& row);
void untag_linked_addresses(messages::NodeService& row);

// Its own, if it has one, then those that an operator gave it.
std::vector<std::string> virtual_addresses_of(const transaction& txn, std::string_view service);

// Unless it has one.
void give_virtual_address(apply_context& batch, std::string_view service);

// After an instance of it, a proxy for it, or one of its config entries was erased.
void free_virtual_address_if_unused(apply_context& batch, std::string_view service);

// An imported service has one from its first proxy until the peer stops exporting it. The tag is
// added when a proxy is read.
void give_imported_address(apply_context& batch, std::string_view peering_id,
                           std::string_view service);
void free_imported_address(apply_context& batch, std::string_view peering_id,
                           std::string_view service);
void tag_imported_address(const transaction& txn, std::string_view peering_id,
                          messages::NodeService& proxy);

}  // namespace troupe::storage
