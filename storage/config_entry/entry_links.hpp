// The index from a service to the config entries that lead to it, and the checks that use it.
#pragma once

#include <optional>

#include "messages/config_entry/entry_conflicts.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Entries of 0.10.0 have no links, so the first checked write builds the index.
bool has_entry_links(const transaction& txn);

// Builds the index if there is none, and writes nothing else.
messages::result<void> check_entry_change(write_transaction& txn,
                                          const messages::config_entries::entry_change& change);

// Do nothing while there is no index.
void add_entry_links(write_transaction& txn, const messages::ConfigEntry& entry);
void erase_entry_links(write_transaction& txn, const messages::ConfigEntry& entry);

}  // namespace troupe::storage
