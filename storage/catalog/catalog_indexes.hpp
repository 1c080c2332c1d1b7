// The ways by which rows of the catalog are found other than by their own keys: which keys each row
// has in the index tables.
#pragma once

#include <string_view>

#include "messages/catalog/catalog.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

// Whom an instance serves in the mesh; empty: nobody.
std::string_view connect_target(const messages::NodeService& service);

void add_to_indexes(write_transaction& txn, const messages::Node& row);
void add_to_indexes(write_transaction& txn, const messages::NodeService& row);
// `instance`: the one that it is for; null: it is looked up.
void add_to_indexes(write_transaction& txn, const messages::HealthCheck& row,
                    const messages::NodeService* instance = nullptr);

void drop_from_indexes(write_transaction& txn, const messages::Node& row);
void drop_from_indexes(write_transaction& txn, const messages::NodeService& row);
void drop_from_indexes(write_transaction& txn, const messages::HealthCheck& row);

// As dropping `before` and adding `row`, but keys that stay are not written: each would cost the
// commit a path of pages.
void replace_in_indexes(write_transaction& txn, const messages::NodeService& before,
                        const messages::NodeService& row);
void replace_in_indexes(write_transaction& txn, const messages::HealthCheck& before,
                        const messages::HealthCheck& row, const messages::NodeService* instance);

}  // namespace troupe::storage
