// Which gateways serve which services. Derived from the config entries on each read: without
// gateway entries that costs one lookup.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "messages/catalog/catalog.pb.h"
#include "messages/config_entry/gateway_services.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

namespace index_names {
// The last write or delete of a gateway's entry.
inline const std::string gateway_entries = "gateway-entries";
}  // namespace index_names

// The gateways of a selection: terminating ones for CONNECT, ingress ones for INGRESS.
struct selected_gateways {
  std::string_view kind;           // of the entries, and of the gateways' instances
  std::vector<std::string> names;  // whether they have instances or not
  // Of what the names depend on besides the catalog's services, and of the gateways' instances.
  // 0: there never was a gateway entry.
  std::uint64_t index = 0;
  bool has_wildcard = false;  // any entry of the kind, whether it covers the service or not
};
selected_gateways gateways_of(const transaction& txn, const messages::ServiceSelection& selection);
// What changes them or their instances, besides topics::connect() of the service.
std::vector<std::string> topics_of(const selected_gateways& gateways, std::string_view service);

// Whether a terminating gateway names the service. A wildcard does not count.
bool is_named_by_terminating_gateway(const transaction& txn, std::string_view service);

// Of all gateways that have a config entry.
std::set<std::string> configured_gateways(const read_transaction& txn);
// Of the last possible change to any gateway's services. 0: there never was a gateway entry.
std::uint64_t gateway_links_index(const read_transaction& txn);

// With wildcards expanded. Returns the index of the result.
std::uint64_t read_gateway_services(const read_transaction& txn, std::string_view gateway,
                                    messages::GatewayServices& out);
std::vector<std::string> gateway_services_topics(const read_transaction& txn,
                                                 std::string_view gateway);

}  // namespace troupe::storage
