// Configuration entries within one read transaction.
#pragma once

#include <cstdint>
#include <string_view>

#include "messages/config_entry/config_entry.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Without a name all of that kind, without a kind all there are. Returns the index of the result,
// which is the table's.
std::uint64_t read_config_entries(const read_transaction& txn, std::string_view kind,
                                  std::string_view name, messages::ConfigEntries& out);

// A page of all kinds.
std::uint64_t read_config_entries(const read_transaction& txn,
                                  const messages::ConfigEntryPage& page,
                                  messages::ConfigEntries& out);

// With each service that there is where all are exported; without what is a part of the mesh.
std::uint64_t read_exported_services(const read_transaction& txn, messages::ResolvedExports& out);

}  // namespace troupe::storage
