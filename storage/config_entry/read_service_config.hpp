// The entries of central service configuration, within one read transaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/catalog/catalog.pb.h"
#include "messages/config_entry/service_config_query.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::messages {
class ServiceConfigEntries;  // NOLINT(readability-identifier-naming)
class ServiceDefaults;       // NOLINT(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::storage {

std::optional<messages::ServiceDefaults> read_service_defaults(const transaction& txn,
                                                               std::string_view service);
// From service-defaults, else from proxy-defaults, else "tcp".
std::string read_service_protocol(const transaction& txn, std::string_view service);

// Returns the index of the result. Upstreams include those that the service has overrides for.
std::uint64_t read_service_config(const read_transaction& txn,
                                  const messages::ServiceConfigQuery& query,
                                  messages::ServiceConfigEntries& out);
std::vector<std::string> service_config_topics(const read_transaction& txn,
                                               const messages::ServiceConfigQuery& query);
// Those of any service's configuration.
std::vector<std::string> all_service_config_topics();

// ?merge-central-config for one row. Other kinds than proxies and gateways stay as they are.
void merge_stored_config(const read_transaction& txn, messages::NodeService& row);
void merge_stored_config(const read_transaction& txn, messages::ServiceNode& row);

}  // namespace troupe::storage
