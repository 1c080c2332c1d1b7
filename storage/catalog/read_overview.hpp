// What web pages list, counted within one read transaction. Each returns the index of its result.
// Services are in service_overviews.hpp.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "messages/catalog/overview.pb.h"
#include "storage/catalog/service_overviews.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

std::uint64_t overview_index(const read_transaction& txn);
// As the catalog's nodes have it; empty while there are none.
std::string own_datacenter(const read_transaction& txn);

// Of one node, by its name, or of all.
std::uint64_t read_nodes_overview(const read_transaction& txn, std::string_view node,
                                  messages::NodesOverview& out);
std::uint64_t read_node_summaries(const read_transaction& txn, messages::NodeSummaries& out);
// Replaces the stored counts with those of the visible services and of the node's own checks.
void recount_node_summaries(const read_transaction& txn,
                            const std::function<bool(std::string_view service)>& is_visible,
                            messages::NodeSummaries& out);
// Instances are counted by `services`.
std::uint64_t read_catalog_overview(const read_transaction& txn, messages::CatalogOverview& out);

}  // namespace troupe::storage
