// Queries of the catalog within one read transaction. Each fills an answer's rows and returns the
// index of its result: what X-Consul-Index says and a blocking query compares.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "messages/ca/connect.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// What a service says of other datacenters; empty: nothing.
std::string read_elsewhere(const read_transaction& txn, std::string_view service);

std::uint64_t read_nodes(const read_transaction& txn, messages::Nodes& out);
// Those that have all these pairs. `take` may move from them.
void for_each_node(const read_transaction& txn,
                   const google::protobuf::Map<std::string, std::string>& meta,
                   const std::function<void(messages::Node&)>& take);
// Who has an IP address, in whatever spelling: nodes, and the names of instances.
std::uint64_t read_nodes_at(const read_transaction& txn, std::string_view address,
                            messages::Nodes& out);
std::uint64_t read_services_at(const read_transaction& txn, std::string_view address,
                               messages::Services& out);
// As service_names_text().
std::uint64_t read_services_text(const read_transaction& txn, messages::Services& out);
// Only nodes with all of `node_meta` count, if any is given.
std::uint64_t read_services(const read_transaction& txn,
                            const google::protobuf::Map<std::string, std::string>& node_meta,
                            messages::Services& out);
// What read_service_nodes() and read_service_health() return: as long as it is the same, so is what
// they read.
std::uint64_t selection_index(const read_transaction& txn,
                              const messages::ServiceSelection& selection);
std::uint64_t read_service_nodes(const read_transaction& txn,
                                 const messages::ServiceSelection& selection,
                                 messages::ServiceNodes& out);
std::uint64_t read_node_services(const read_transaction& txn, std::string_view node,
                                 messages::NodeServices& out);
std::uint64_t read_node_checks(const read_transaction& txn, std::string_view node,
                               messages::HealthChecks& out);
std::uint64_t read_service_checks(const read_transaction& txn, std::string_view service,
                                  messages::HealthChecks& out);
std::uint64_t read_checks_in_state(const read_transaction& txn, std::string_view state,
                                   messages::HealthChecks& out);
// One a node at most: costs as much as there are nodes, not checks.
std::uint64_t read_checks_with_id(const read_transaction& txn, std::string_view check_id,
                                  messages::HealthChecks& out);
// Node-level checks of an instance's node come with the service's own.
std::uint64_t read_service_health(const read_transaction& txn,
                                  const messages::ServiceSelection& selection,
                                  messages::ServiceHealth& out);

messages::ServiceNode flat_row(messages::Node node, messages::NodeService&& service);
messages::CheckServiceNode health_row(const read_transaction& txn, messages::Node&& node,
                                      messages::NodeService&& service);
// has_selected_tags() in two steps, for many rows.
std::set<std::string> tags_of(const messages::ServiceSelection& selection);
bool has_tags(const google::protobuf::RepeatedPtrField<std::string>& tags,
              const std::set<std::string>& folded_tags);
bool has_selected_tags(const google::protobuf::RepeatedPtrField<std::string>& tags,
                       const messages::ServiceSelection& selection);
// Whether there is any, whatever its tags.
bool has_instances(const read_transaction& txn, const messages::ServiceSelection& selection);
bool has_checks(const read_transaction& txn, std::string_view service);

// Rows of a node's meta, for ?node-meta=; absent node: unset id and name.
messages::Node read_node(const read_transaction& txn, std::string_view name);

}  // namespace troupe::storage
