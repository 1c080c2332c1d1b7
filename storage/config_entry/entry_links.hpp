// The index from a service to the config entries that lead to it, and the checks that use it.
#pragma once

#include <array>
#include <optional>
#include <set>
#include <string>

#include "messages/config_entry/entry_conflicts.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

inline constexpr std::array chain_entry_kinds{"service-resolver", "service-splitter",
                                              "service-router"};

// Entries of 0.10.0 have no links, so the first checked write builds the index.
bool has_entry_links(const transaction& txn);

// In lower case: the service, and those whose chains may lead to it.
std::set<std::string> services_leading_to(const transaction& txn, const std::string& service);

// Builds the index if there is none, and writes nothing else.
messages::result<void> check_entry_change(write_transaction& txn,
                                          const messages::config_entries::entry_change& change);

// Do nothing while there is no index.
void add_entry_links(write_transaction& txn, const messages::ConfigEntry& entry);
void erase_entry_links(write_transaction& txn, const messages::ConfigEntry& entry);

}  // namespace troupe::storage
